using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>
/// A direct-mapped cache from UTF-8 actor paths to references: resolving a path costs more than decoding a small
/// message. References are weak, so that a completed ask does not keep its response alive.
/// </summary>
internal sealed class ActorRefCache(ExtendedActorSystem system)
{
    // A busy node has dozens of hot paths. The table is sparse because colliding paths evict each other.
    private const int SlotBits = 13;

    private static readonly SearchValues<byte> PlainName = SearchValues.Create("0123456789abcdef-"u8);

    // Entries are immutable, so connections share the table without a lock.
    private readonly Entry?[] _slots = new Entry[1 << SlotBits];

    public IActorRef Resolve(ReadOnlySpan<byte> path) => ResolveReplyAddress(path) ?? ResolveCached(path);

    // A path under /temp serves one request, so only its parent is worth caching.
    private IActorRef? ResolveReplyAddress(ReadOnlySpan<byte> path)
    {
        var slash = path.LastIndexOfAnyExcept(PlainName);
        if (slash == path.Length - 1 || !path[..(slash + 1)].EndsWith("/temp/"u8)) return null;
        var name = Encoding.ASCII.GetString(path[(slash + 1)..]);
        return ResolveCached(path[..slash]) switch
        {
            DirectRef remote => remote.Child(name, path),
            var local when ReferenceEquals(local, system.Provider.TempContainer) =>
                system.Provider.TempContainer.GetChild([name]) is var asker and not Nobody ? asker : null,
            _ => null,
        };
    }

    private IActorRef ResolveCached(ReadOnlySpan<byte> path)
    {
        ref var slot = ref _slots[HashOf(path) >> (32 - SlotBits)];
        // Another actor may have the path of one that has ended.
        if (slot is { } last && last.Path.AsSpan().SequenceEqual(path) && last.Actor.TryGetTarget(out var known) && known is not ActorRefWithCell { Underlying.IsTerminated: true })
            return known;
        var actor = system.Provider.ResolveActorRef(Encoding.UTF8.GetString(path));
        // Akka.Remote's own cache keeps actors that have ended. A parsed path bypasses that cache.
        if (actor is ActorRefWithCell { Underlying.IsTerminated: true })
            actor = system.Provider.ResolveActorRef(ActorPath.Parse(Encoding.UTF8.GetString(path)));
        // There may be an actor at the path later.
        if (actor is not EmptyLocalActorRef) slot = new Entry(path.ToArray(), new WeakReference<IActorRef>(actor));
        return actor;
    }

    // CRC-32C is one instruction per eight bytes. Deliberate collisions only cause cache misses.
    private static uint HashOf(ReadOnlySpan<byte> path)
    {
        var hash = 0u;
        for (; path.Length >= sizeof(ulong); path = path[sizeof(ulong)..]) hash = BitOperations.Crc32C(hash, MemoryMarshal.Read<ulong>(path));
        foreach (var last in path) hash = BitOperations.Crc32C(hash, last);
        return hash;
    }

    private sealed record Entry(byte[] Path, WeakReference<IActorRef> Actor);
}
