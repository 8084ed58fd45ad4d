using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Compares the primaries' digests partition by partition, and compares differing ones again.</summary>
internal sealed class Verifier(
    ClusterDirectory directory, IReadOnlySet<NodeId> silent, Func<Member, ScanRequest, Task<ScanPage>> scan,
    Func<Member, ExplainRequest, Task<KeyReport>> explain)
{
    private const int MaxShown = 20;
    private const int PageKeys = 1000;
    private const int ExplainsAtOnce = 64;
    private readonly SortedDictionary<int, IReadOnlyDictionary<StorageKey, KeyDifference>> _differences = [];
    private readonly Placement _placement = new(new ClusterView(directory.Node, directory.State, []), directory.Defaults);
    private long _keys;

    public bool HasDifferences => _differences.Count > 0;

    public Verification Result(long hints) => new(
        _keys, _differences.Values.Sum(p => p.Count), [.. _differences.Values.SelectMany(p => p.Values).Take(MaxShown)], hints, [.. silent.Order()]);

    public async Task CompareAsync(int partition)
    {
        var held = await HeldAsync(partition, ScanRequest.WithLiveness).ConfigureAwait(false);
        _keys += held.Count;
        var differing = await ConfirmedAsync(partition, Differing(partition, held)).ConfigureAwait(false);
        if (differing.Count > 0) _differences[partition] = differing;
    }

    /// <summary>
    /// Drops the keys that are equal now. Replicas are not read at the same instant, so a write in flight looks like a difference; a key that
    /// differs in every comparison differs for another reason.
    /// </summary>
    public async Task LookAgainAsync()
    {
        foreach (var (partition, before) in _differences.ToArray())
        {
            var differing = Differing(partition, await HeldAsync(partition, ScanRequest.WithLiveness).ConfigureAwait(false));
            var lasting = await ConfirmedAsync(partition, differing.Where(d => before.ContainsKey(d.Key))).ConfigureAwait(false);
            if (lasting.Count > 0) _differences[partition] = lasting;
            else _differences.Remove(partition);
        }
    }

    // Older nodes ignore the liveness flag. So where the plain digests are equal, the siblings themselves decide.
    private async Task<Dictionary<StorageKey, KeyDifference>> ConfirmedAsync(
        int partition, IEnumerable<KeyValuePair<StorageKey, KeyDifference>> suspects)
    {
        var confirmed = suspects.ToDictionary();
        if (confirmed.Count == 0) return confirmed;
        var plain = await HeldAsync(partition, flags: 0).ConfigureAwait(false);
        var unclear = plain.Where(k => confirmed.ContainsKey(k.Key) && k.Value.Values.Distinct().Count() == 1).ToArray();
        var areEqual = await Concurrently.MapAsync(
            unclear, ExplainsAtOnce, (k, _) => AreEqualAsync(k.Key, k.Value.Keys), CancellationToken.None).ConfigureAwait(false);
        foreach (var (key, _) in unclear.Where((_, i) => areEqual[i])) confirmed.Remove(key);
        return confirmed;
    }

    private async Task<bool> AreEqualAsync(StorageKey key, IEnumerable<NodeId> holders)
    {
        var request = new ExplainRequest(key);
        var reports = await Task.WhenAll(holders.Select(node => explain(directory.State.Members[node], request))).ConfigureAwait(false);
        return reports.Select(ReplicaReport.Of).All(ReplicaReport.Of(reports[0]).HoldsSameAs);
    }

    private static IEnumerable<KeyValuePair<StorageKey, KeyDifference>> Differing(int partition, SortedDictionary<StorageKey, Dictionary<NodeId, ulong>> held) =>
        from key in held
        where key.Value.Values.Distinct().Skip(1).Any()
        select KeyValuePair.Create(key.Key, new KeyDifference(key.Key.ToString(), partition, key.Value));

    /// <summary>The digest of each key at each of its primaries; 0: that primary has nothing.</summary>
    private async Task<SortedDictionary<StorageKey, Dictionary<NodeId, ulong>>> HeldAsync(int partition, int flags)
    {
        var owners = _placement.Owners(partition).Where(n => !silent.Contains(n)).ToArray();
        var all = await Task.WhenAll(owners.Select(o => AllAsync(o, partition, flags))).ConfigureAwait(false);
        var held = new SortedDictionary<StorageKey, Dictionary<NodeId, ulong>>(Comparer<StorageKey>.Create(StorageKey.Compare));
        foreach (var key in all.SelectMany(h => h.Keys).Distinct())
        {
            // A bucket with a smaller N has copies on the first owners only.
            var primaries = _placement.For(key).Primaries.ToArray();
            var holders = owners.Zip(all).Where(o => primaries.Contains(o.First)).ToDictionary(o => o.First, o => o.Second.GetValueOrDefault(key));
            if (holders.Count > 0) held[key] = holders;
        }
        return held;
    }

    private async Task<Dictionary<StorageKey, ulong>> AllAsync(NodeId owner, int partition, int flags)
    {
        var member = directory.State.Members[owner];
        var (first, last) = directory.State.Ring.Serving.Tokens(partition);
        var all = new Dictionary<StorageKey, ulong>();
        StorageKey? after = null;
        while (true)
        {
            var request = new ScanRequest(first, last, after, PageKeys | ScanRequest.WithItems | flags);
            var page = await scan(member, request).ConfigureAwait(false);
            foreach (var (key, digest) in page.Keys) all[key] = digest;
            if (page.IsLast || page.Keys.IsEmpty) return all;
            after = page.Keys[^1].Key;
        }
    }
}
