using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Losses;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Disasters;

/// <summary>Counts the set-aside records with a value that no reachable owner's clock covers.</summary>
internal sealed class SetAsideSurvey(SetAsideRecords records, ClusterView view, DynamoSettings settings, ActorSystem system)
{
    // A request must fit into a frame, also with the longest keys.
    private const int KeysPerRead = 100;

    public async Task<SetAsideCounts> CountAsync(SetAsideQuery query, long nowMs)
    {
        var (page, last) = records.Read(query.Bucket, query.After);
        var owners = new Placement(view, settings.Bucket);
        var uncovered = page.ToDictionary(
            held => held.Key, held => held.Record.Versions.Siblings.Where(s => s.IsLive(nowMs)).Select(s => s.Dot).ToList());
        foreach (var node in view.State.RingMembers.Where(view.IsHealthy).OrderBy(node => node != view.Self))
        {
            var asked = uncovered.Keys.Where(key => uncovered[key].Count > 0 && owners.IsOwner(node, key));
            foreach (var keys in asked.Chunk(KeysPerRead))
            {
                await foreach (var (key, clock) in ReadClocksAsync(node, keys)) uncovered[key].RemoveAll(clock.Covers);
            }
        }
        var counts = uncovered.GroupBy(record => record.Key.Bucket).Select(bucket =>
            new OldRecordCount(bucket.Key, bucket.Count(), bucket.Count(record => record.Value.Count > 0)));
        return new([.. counts], last);
    }

    private async IAsyncEnumerable<(StorageKey Key, CausalContext Clock)> ReadClocksAsync(NodeId node, StorageKey[] keys)
    {
        var scanner = NodePaths.Of(system, node, view.AddressOf(node)!.Value, NodePaths.Scanner);
        while (keys.Length > 0)
        {
            var response = await ReplicaReads.ReadAsync(scanner, [.. keys], settings.Request.Timeout);
            var reads = keys.Zip(response.Answers).ToArray();
            foreach (var (key, read) in reads)
                if (read.Set is { } set) yield return (key, set.Clock);
            keys = [.. reads.Where(read => read.Second is { Set: null, IsFailed: false }).Select(read => read.First)];
        }
    }
}
