using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Calls;
using Dynamo.Core.Gossip;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Reaper;

/// <summary>
/// Starts a round for each linearizable key whose value has expired, or whose proposal was abandoned. A burial under the
/// value's own dot would let a renewal succeed after a get has found the key absent.
/// </summary>
internal sealed class DueRounds(DynamoSettings settings, ActorSystem system)
{
    private const int MaxInFlight = 32;

    // After this time the first primary may never ask: its disk may hang.
    private const long OverdueMs = 5000;

    private long _passBeganMs;
    private long _previousPassBeganMs;

    public ClusterView View { get; set; } = new(settings.Node.Id, ClusterState.Empty, []);

    /// <summary>Call when the scan of the due keys starts from the oldest one.</summary>
    public void BeginPass(long cutoffMs) => (_previousPassBeganMs, _passBeganMs) = (_passBeganMs, cutoffMs);

    /// <summary>
    /// Skips the keys that another node coordinates, until they are overdue and have outlasted a whole pass. In a backlog, each
    /// primary so works on its own keys, and waits for no round of the others. A key whose round fails stays due.
    /// </summary>
    /// <remarks>Reads this object's state only before its first await.</remarks>
    public async Task RunAsync(IEnumerable<DueKey> due, long cutoffMs)
    {
        var view = View;
        var takesOverUpToMs = Math.Min(cutoffMs - OverdueMs, _previousPassBeganMs);
        var own = due.Select(entry => (entry.Key, entry.At, Route: RouteOf(view, entry.Key)))
            .Where(round => round.Route.IndexOf(view.Self) is var place
                && (place == 0 || (place > 0 && round.At <= takesOverUpToMs)));
        foreach (var chunk in own.Chunk(MaxInFlight))
        {
            var replies = await Task.WhenAll(chunk.Select(round => CloseAsync(round.Key, round.Route, view)));
            // Without a majority, the other keys would take a timeout each.
            if (replies.All(reply => reply is RequestFailed { Kind: not FailureKind.ConditionFailed })) return;
        }
    }

    private ImmutableArray<NodeId> RouteOf(ClusterView view, StorageKey key) =>
        new Electorate(view.State, key, view.State.ReplicasOf(key, settings.Bucket)).Route(view)
            .RemoveAll(node => !StopNotices.MayRespond(view, node));

    // This node refuses the round while it is drained, but the other primaries still leave the key to it.
    private async Task<ClientReply?> CloseAsync(StorageKey key, ImmutableArray<NodeId> route, ClusterView view)
    {
        var request = new AdoptRequest(0, key, VersionSet.Empty, TimeoutMs: 0, IsForwarded: true);
        ClientReply? reply = null;
        foreach (var node in route)
        {
            if (view.AddressOf(node) is not { } address) continue;
            var coordinator = NodePaths.Of(system, node, address, NodePaths.Coordinator);
            reply = (await coordinator.Ask<ClientReplies>(request, 2 * settings.Request.Timeout)).Replies[0];
            if (reply.Refusal() is null or RefusalKind.Overloaded) break;
        }
        return reply;
    }
}
