using Akka.Actor;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Actors.Indexes;

/// <summary>
/// Times the fences that restores have put on buckets, by this node's monotonic clock. A fence's version cannot end it,
/// because versions never go back, and a clock that was once ahead may have set one.
/// </summary>
internal sealed class FenceWatch(string site)
{
    private static readonly TimeSpan Lease = TimeSpan.FromMilliseconds(BucketFill.LeaseMs);

    // The gossiper ignores a change while the node doubts its membership.
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(1);

    private HashSet<NamedRegister> _open = [];

    /// <summary>Gives each new or renewed fence a timer, which sends <see cref="FenceLapsed"/> until the fence changes.</summary>
    public void Use(ClusterState state, long wallMs, ITimerScheduler timers)
    {
        var open = BucketFill.OpenRestores(state, site).ToHashSet();
        foreach (var changed in _open.Except(open)) timers.Cancel(changed);
        foreach (var fence in open.Except(_open))
        {
            // Closing a fence whose lease is long over would make its indexes incomplete once more.
            if (BucketFill.IsLeased(fence.Register, wallMs))
                timers.StartPeriodicTimer(fence, new FenceLapsed(fence), Lease, RetryInterval);
        }
        _open = open;
    }
}

/// <summary>The restore has not renewed its fence for the time of a lease.</summary>
internal sealed record FenceLapsed(NamedRegister Fence);
