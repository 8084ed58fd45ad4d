using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>Writes many records at once, as one batch for each replica.</summary>
internal static class ReplicaWrites
{
    /// <param name="recipients">Of the item with this index.</param>
    /// <param name="send">Returns one outcome for each item, or none if the replica did not respond.</param>
    /// <returns>For each item, the replicas that have stored it.</returns>
    public static async Task<ILookup<int, NodeId>> SendAsync(
        WriteItem[] items, Func<int, IEnumerable<NodeId>> recipients, Func<NodeId, WriteItem[], Task<WriteOutcome[]>> send)
    {
        var batches = (from i in Enumerable.Range(0, items.Length) from node in recipients(i) group i by node).ToArray();
        var outcomes = await Task.WhenAll(batches.Select(batch => send(batch.Key, [.. batch.Select(i => items[i])])));
        return batches.SelectMany((batch, b) => batch.Zip(outcomes[b], (index, outcome) => (index, outcome, node: batch.Key)))
            .Where(write => write.outcome != WriteOutcome.Refused).ToLookup(write => write.index, write => write.node);
    }
}
