using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Dynamo.Actors.Membership;

/// <summary>The client proxies that a node has heard recently, which it tells of its stop. Thread-safe.</summary>
internal sealed class RecentClients
{
    private const int MaxClients = 10_000;

    // An idle client asks a random member for the directory every two seconds, so each node hears it only now and then.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Resolution = Retention / 10;
    private static readonly ConditionalWeakTable<ActorSystem, RecentClients> BySystem = [];

    // A path does not keep the client's connection alive, as its actor ref would.
    private readonly ConcurrentDictionary<ActorPath, TimeSpan> _heardAt = new();

    public IEnumerable<ActorPath> All => _heardAt.Keys.Order();

    public static RecentClients Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public void Heard(IActorRef sender, TimeSpan now)
    {
        var path = sender.Path;
        // The sender of an ask takes one response only.
        if (path.Parent?.Name == "temp") return;
        var isDue = _heardAt.TryGetValue(path, out var at) ? now - at > Resolution : _heardAt.Count < MaxClients;
        if (isDue) _heardAt[path] = now;
    }

    /// <summary>Forgets the clients behind a closed connection, which a message would dial, and the silent ones.</summary>
    public void Disconnected(Address address, TimeSpan now)
    {
        foreach (var (path, at) in _heardAt)
            if (path.Address == address || now - at > Retention) _heardAt.TryRemove(path, out _);
    }
}
