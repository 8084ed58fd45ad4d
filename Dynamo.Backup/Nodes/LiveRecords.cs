using System.Collections.Concurrent;
using Akka.Actor;
using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Client.Syntax;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>A key's merged set, from the primaries that responded.</summary>
/// <param name="Needed">The responses that overlap every write quorum of primaries; null: unknown.</param>
internal readonly record struct LiveRecord(VersionSet Set, int Responses, int? Needed)
{
    public bool HasQuorum => Responses >= Needed;

    /// <exception cref="BackupException">It has none.</exception>
    public void RequireQuorum(StorageKey key, string advice)
    {
        if (HasQuorum) return;
        var reason = Needed is null
            ? $"a change of N may be in progress, so the replicas cannot tell whether the key {key} has a value"
            : $"only {Responses} of the {Plural.Of(Needed.Value, "replica", "replicas")} needed "
                + $"could tell whether the key {key} has a value";
        throw new BackupException($"{reason}: see 'dynamo admin status', then {advice}");
    }
}

/// <summary>Reads version sets from all owners. A get would hide their tombstones and timestamps.</summary>
/// <param name="down">Nodes that are known not to respond.</param>
internal sealed class LiveRecords(
    NodeQuestions nodes, IEnumerable<NodeId> down, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>Bounds memory: the live values may be much larger than the saved ones.</summary>
    public const int KeysPerRead = 256;

    private readonly ConcurrentDictionary<NodeId, bool> _down = new(down.Select(n => KeyValuePair.Create(n, true)));

    public async Task<LiveRecord[]> ReadAsync(ClusterDirectory cluster, StorageKey[] keys, bool needsQuorum)
    {
        var placement = new BatchReplicas(cluster, keys);
        var (sets, responded) = (Array.ConvertAll(keys, _ => VersionSet.Empty), Array.ConvertAll(keys, _ => new List<NodeId>()));
        var members = placement.Nodes.Select(node => cluster.State.Members.GetValueOrDefault(node)).OfType<Member>();
        var byDown = members.Where(member => !member.IsGone).ToLookup(member => _down.ContainsKey(member.Id));
        await AddAsync(byDown[false]);
        // Asking a node that is down costs a timeout, so it is the last resort.
        if (needsQuorum && Records().Any(record => !record.HasQuorum)) await AddAsync(byDown[true]);
        return [.. Records()];

        IEnumerable<LiveRecord> Records() => sets.Select((set, i) =>
        {
            var quorum = placement.ReadQuorum(i, responded[i]);
            return new LiveRecord(set.Committed(), quorum?.Responses ?? responded[i].Count, quorum?.Needed);
        });

        async Task AddAsync(IEnumerable<Member> replicas)
        {
            var responses = await Task.WhenAll(replicas.Select(async member =>
            {
                var indexes = placement.KeysOf(member.Id);
                return indexes.Zip(await ReadAsync(member, [.. indexes.Select(i => keys[i])]), (i, set) => (i, member.Id, set));
            }));
            foreach (var (i, node, set) in responses.SelectMany(response => response))
            {
                if (set is null) continue;
                sets[i] = sets[i].Merge(set, cluster.State.ModeOf(keys[i], cluster.Defaults));
                responded[i].Add(node);
            }
        }
    }

    /// <returns>Null for each record that the node did not deliver.</returns>
    private async Task<VersionSet?[]> ReadAsync(Member node, StorageKey[] keys)
    {
        var sets = new VersionSet?[keys.Length];
        var pending = new Queue<int>(Enumerable.Range(0, keys.Length));
        try
        {
            // Sets that do not fit the response are requested again, in batches near the size that did fit.
            for (var size = keys.Length; pending.Count > 0;)
            {
                int[] asked = [.. Enumerable.Range(0, Math.Min(size, pending.Count)).Select(_ => pending.Dequeue())];
                var answers = (await nodes.ReadAsync(node, asked.Select(i => keys[i]), timeout, cancellation)).Answers;
                if (answers.Length != asked.Length) break;
                foreach (var (i, answer) in asked.Zip(answers).Where(pair => !pair.Second.IsFailed))
                {
                    if (answer.Set is null) pending.Enqueue(i);
                    else sets[i] = answer.Set;
                }
                size = answers.Count(answer => answer.Set is not null) + 1;
            }
            _down.TryRemove(node.Id, out _);
        }
        catch (AskTimeoutException)
        {
            _down[node.Id] = true;
        }
        return sets;
    }
}
