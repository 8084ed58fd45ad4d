using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Waits until an acknowledged write is in other data centres. It only asks: the write is never sent again.
/// </summary>
internal sealed class ReplicationWait(
    ActorSystem system, ClusterDirectory cluster, StorageKey key, PutResult stored, bool needsAll)
{
    private static readonly TimeSpan MaxSlice = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RefusalPause = TimeSpan.FromMilliseconds(50);

    private readonly SortedSet<string> _reached = new(StringComparer.Ordinal);
    private string[] _missing = [];
    private string _obstacle = "no node responded";

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    private PutResult Receipt => stored with { Datacenters = [.. _reached] };

    /// <summary>
    /// Waits in growing slices, so that a silent node is soon replaced and a slow link still gets its time.
    /// </summary>
    public async Task<DynamoResult<PutResult>> RunAsync(
        TimeSpan deadline, TimeSpan attemptTimeout, CancellationToken cancellation)
    {
        // The coordinator comes first: its journal has the write, and it ships at once when asked.
        var nodes = cluster.State.Present.OrderBy(m => stored.Took.TakeWhile(took => took.Node != m.Id).Count()).ToArray();
        for (var (turn, slice) = (0, Min(attemptTimeout, MaxSlice)); deadline - Now is var left && left > TimeSpan.Zero;)
        {
            var wait = Min(slice, CallRoute.TimeForNode(deadline, Now));
            var response = await AskAsync(nodes[turn % nodes.Length], wait, Min(wait + (slice / 2), left), cancellation)
                .ConfigureAwait(false);
            if (response is not RemoteWaited waited)
            {
                turn++;
                if (response is not AdminRefused refused) continue;
                _obstacle = refused.Reason;
                await system.Pause(Min(RefusalPause, left), cancellation).ConfigureAwait(false);
                continue;
            }
            _reached.UnionWith(waited.Reached);
            _missing = [.. waited.Missing.Except(_reached)];
            if (_reached.Count > 0 && (!needsAll || _missing.Length == 0)) return new(Receipt, null);
            if (_missing.Length == 0) return Failed($"only: no linked data centre holds bucket {key.Bucket}");
            if (wait < slice) break;
            slice = Min(slice * 2, MaxSlice);
        }
        return Unconfirmed(_missing.Length > 0 ? $"{string.Join(", ", _missing)} did not confirm it in time" : _obstacle);
    }

    public DynamoResult<PutResult> Unconfirmed(string cause) =>
        Failed($"and will follow to the other data centres, but {cause}");

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;

    private DynamoResult<PutResult> Failed(string rest) =>
        new(null, new DynamoReplicationException($"the write is stored in {cluster.ClusterName} {rest}", Receipt, _missing));

    private Task<object?> AskAsync(Member node, TimeSpan wait, TimeSpan timeout, CancellationToken cancellation)
    {
        var request = new RemoteWait(key, stored.Context.Token, needsAll, (int)wait.TotalMilliseconds);
        return system.AskFromOutside<object>(NodePaths.LinksAt(system, node.Address), request, timeout, cancellation).OrNullOnTimeout();
    }
}
