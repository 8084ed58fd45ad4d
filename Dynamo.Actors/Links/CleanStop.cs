using Akka.Event;
using Dynamo.Actors.AntiEntropy;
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
        await node.AskAsync<RefuseWrites>(node.Root, new RefuseWrites());
        await node.InTurn(node.Engine.WriteAsync([]));
        if (node.Engine.Figures.Hints > 0) throw new LinkException("it holds hints");
        var partitions = Enumerable.Range(0, node.View.Ring.PartitionCount).ToLookup(p => owners.IsOwner(self, p));
        foreach (var (first, last) in partitions[false].Select(node.View.Ring.Tokens))
            if (node.Engine.ScanSummaries(first, last, null, 1).Count > 0) throw new LinkException("its handoff has not ended");
        var pushes =
            from partition in partitions[true]
            from peer in owners.Owners(partition)
            where peer != self
            group partition by peer into shared
            select new PushRecords(shared.Key, [.. shared]);
        var antiEntropy = node.ActorOf(self, NodePaths.AntiEntropy);
        var timeout = node.Settings.Transfers.CompareTimeout;
        var results = await node.InTurn(Task.WhenAll(pushes.Select(push => antiEntropy.Ask<RecordsPushed>(push, timeout))));
        if (results.FirstOrDefault(result => result.Failure is not null) is { Failure: { } failure })
            throw new LinkException(failure);
        if (!CleanStops.IsPossible(node.Owners) || node.View.Ring.Epoch != owners.View.Ring.Epoch)
            throw new LinkException("the ring has changed");
    }
}
