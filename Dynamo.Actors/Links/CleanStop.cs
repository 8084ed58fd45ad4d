using Akka.Event;
using Dynamo.Actors.Storage;
using Dynamo.Core.Links;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Asks a drained node for a <see cref="CleanStop"/>, after which it stores no write.</summary>
internal sealed record CleanStopRequest;

/// <summary>The <see cref="CleanStop"/> has succeeded or failed.</summary>
internal sealed record CleanStopEnded;

/// <summary>
/// Gives the peers every record of a stopping node, and tells them so (<see cref="CleanStops"/>). A cluster without links
/// does so too, because it may be linked while the node is down.
/// </summary>
internal static class CleanStop
{
    public static async Task RunAsync(LinkNode node)
    {
        if (!CleanStops.IsPossible(node.Owners)) return;
        try
        {
            await HandOffAsync(node);
            await node.AdoptAsync(node.View.State.With(CleanStops.MarkOf(node.View.State.Members[node.View.Self])));
            await node.SpreadAsync();
        }
        catch (Exception e) when (LinkNode.IsTransient(e))
        {
            if (node.Links.PeersOf(node.Name).Any())
                node.Log.Warning("recovery points will wait for this node: {0}", e.Message);
        }
    }

    private static async Task HandOffAsync(LinkNode node)
    {
        var (owners, self) = (node.Owners, node.View.Self);
        if (CleanStops.Down(node.View) is [var down, ..]) throw new LinkException($"node {down} is down");
        await node.AskAsync<RefuseWrites>(node.ActorOf(self, NodePaths.Replica), new RefuseWrites());
        await node.InTurn(node.Engine.WriteAsync([]));
        if (node.Engine.Figures.Hints > 0) throw new LinkException("it holds hints");
        for (var partition = 0; partition < node.View.Ring.PartitionCount; partition++)
        {
            var (first, last) = node.View.Ring.Tokens(partition);
            if (owners.IsOwner(self, partition)) await node.ReconcileAsync(partition, owners.Owners(partition));
            else if (node.Engine.ScanSummaries(first, last, null, 1).Count > 0)
                throw new LinkException("its handoff has not ended");
        }
        if (!CleanStops.IsPossible(node.Owners) || node.View.Ring.Epoch != owners.View.Ring.Epoch)
            throw new LinkException("the ring has changed");
    }
}
