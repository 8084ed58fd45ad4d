using Akka.Actor;
using Dynamo.Core.Clocks;

namespace Dynamo.Actors.Membership;

/// <summary>An actor's reading of <see cref="ClusterTime"/>. Until the first view: the own wall clock.</summary>
internal sealed class ExpiryClock(IScheduler scheduler)
{
    private ClusterTime? _time;

    /// <inheritdoc cref="ClusterTime.NowMs"/>
    public long NowMs => _time?.NowMs(scheduler.MonotonicClock) ?? scheduler.Now.ToUnixTimeMilliseconds();

    /// <inheritdoc cref="ClusterTime.TtlStartMs"/>
    public long TtlStartMs => _time?.TtlStartMs(scheduler.MonotonicClock) ?? NowMs;

    /// <inheritdoc cref="ClusterTime.BurialCutoffMs"/>
    public long? BurialCutoffMs(TimeSpan maxSkew) => _time?.BurialCutoffMs(scheduler.MonotonicClock, maxSkew);

    public void Use(ViewChanged changed) => _time = changed.Time;
}
