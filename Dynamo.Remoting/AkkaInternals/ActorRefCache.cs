using System.Buffers;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Text;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>
/// The actors of the paths that came last, as bytes. To find an actor by its path takes longer than to read a small message. It keeps no actor alive: those that wait for one
/// answer would stay, with the answer.
/// </summary>
internal sealed class ActorRefCache(ExtendedActorSystem system)
{
    // Two paths that share a place are looked for again and again, and a busy node has some dozens.
    private const int PlaceBits = 13;

    private static readonly SearchValues<byte> PlainName = SearchValues.Create("0123456789abcdef-"u8);

    // Never changed, only replaced: several connections share them.
    private readonly Known?[] _places = new Known[1 << PlaceBits];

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
        ref var place = ref _places[HashOf(path) >> (32 - PlaceBits)];
        // Another actor may have the path of one that has ended.
        if (place is { } last && last.Path.AsSpan().SequenceEqual(path) && last.Actor.TryGetTarget(out var known) && known is not ActorRefWithCell { Underlying.IsTerminated: true })
            return known;
        var actor = system.Provider.ResolveActorRef(Encoding.UTF8.GetString(path));
        // There may be an actor at the path later.
        if (actor is not EmptyLocalActorRef) place = new Known(path.ToArray(), new WeakReference<IActorRef>(actor));
        return actor;
    }

    // One instruction for eight bytes. Paths that a peer makes share a place cost no more than unknown ones.
    private static uint HashOf(ReadOnlySpan<byte> path)
    {
        var hash = 0u;
        for (; path.Length >= sizeof(ulong); path = path[sizeof(ulong)..]) hash = BitOperations.Crc32C(hash, MemoryMarshal.Read<ulong>(path));
        foreach (var last in path) hash = BitOperations.Crc32C(hash, last);
        return hash;
    }

    private sealed record Known(byte[] Path, WeakReference<IActorRef> Actor);
}
