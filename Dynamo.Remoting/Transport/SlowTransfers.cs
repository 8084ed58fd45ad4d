using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>
/// The peers from which a message is arriving slowly. A response from such a peer is late because of the link, and a
/// retry would only queue a second copy behind the first.
/// </summary>
internal sealed class SlowTransfers(IScheduler clock)
{
    /// <summary>The transport reports a frame that is still incomplete after this time, and again at this interval.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    // Covers TCP's retransmissions on a congested link.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(5);
    private static readonly ConditionalWeakTable<ActorSystem, SlowTransfers> BySystem = [];

    private readonly ConcurrentDictionary<(string? Host, int? Port), TimeSpan> _progressedAt = [];

    public static SlowTransfers Of(ActorSystem system) => BySystem.GetValue(system, static s => new(s.Scheduler));

    public void Progressed(Address peer) => _progressedAt[(peer.Host, peer.Port)] = clock.MonotonicClock;

    public bool IsReceivingFrom(IActorRef actor) =>
        _progressedAt.TryGetValue((actor.Path.Address.Host, actor.Path.Address.Port), out var at)
        && clock.MonotonicClock - at < MaxSilence;
}
