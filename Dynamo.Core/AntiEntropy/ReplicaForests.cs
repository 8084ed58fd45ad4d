using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// A node's hash trees, one forest for each N in use. The forest of an N has the keys with at least N replicas. Two
/// owners compare the forest of the keys that both must hold, so buckets with different N leave their trees equal.
/// A linked data centre that does not get all buckets has a further forest.
/// </summary>
internal sealed class ReplicaForests
{
    // Finding a bucket's keys takes a seek per slice of the name index, and costs about as much as scanning this many.
    private const int KeysPerMove = 20_000;

    private readonly SortedDictionary<ulong, LayerMove> _moves = [];
    private readonly int _defaultN;
    private readonly Dictionary<ulong, int> _otherN;
    private readonly HashSet<(string Peer, ulong Bucket)> _withheld;
    private readonly (int N, string? Peer, Forest Forest)[] _layers;
    private Forest? _unbuilt;

    /// <param name="otherN">The N of each bucket that differs, by <see cref="RecordChange.BucketOf"/>.</param>
    /// <param name="withheld">The buckets that linked data centres do not get.</param>
    public ReplicaForests(
        int partitions, int defaultN, Dictionary<ulong, int> otherN, HashSet<(string Peer, ulong Bucket)>? withheld = null)
    {
        (_defaultN, _otherN, _withheld) = (defaultN, otherN, withheld ?? []);
        _layers =
        [
            .. otherN.Values.Append(defaultN).Distinct().Order().Select(n => (n, (string?)null, new Forest(partitions))),
            .. _withheld.Select(w => w.Peer).Distinct().Order(StringComparer.Ordinal).Select(
                p => (0, p, new Forest(partitions))),
        ];
    }

    /// <summary>The forest of all keys. Counts as not built while a bucket moves between layers.</summary>
    public Forest All => _unbuilt ?? _layers[0].Forest;

    /// <summary>The move whose page <see cref="Scanned"/> expects next; null: a page of all keys.</summary>
    public LayerMove? Move => _moves.Values.FirstOrDefault();

    /// <summary>Empty forests of the same shape.</summary>
    public ReplicaForests Emptied() => new(All.PartitionCount, _defaultN, _otherN, _withheld);

    /// <param name="keys">The number of keys in the store.</param>
    /// <returns>
    /// These forests if they fit the cluster's partitions and buckets, or must first finish their moves. Otherwise
    /// forests that fit once they are scanned.
    /// </returns>
    public ReplicaForests For(ClusterState state, BucketOptions defaults, long keys = 0, string datacenter = "")
    {
        if (state.Ring.Serving.IsNone) return this;
        var (partitions, n, otherN) = (state.Ring.Serving.PartitionCount, defaults.Quorum.N, new Dictionary<ulong, int>());
        foreach (var (name, bucket) in state.Buckets)
        {
            var holders = state.OpenMoveOf(name)?.MaxN ?? bucket.Options.Quorum.N;
            if (holders != n) otherN[RecordChange.BucketOf(StorageKey.EncodedStart(name, []))] = holders;
        }
        HashSet<(string, ulong)> withheld =
        [
            .. from bucket in state.Links.Scopes.Keys
               from peer in state.Links.PeersOf(datacenter)
               where state.Links.Holds(datacenter, bucket) && !state.Links.Holds(peer, bucket)
               select (peer, RecordChange.BucketOf(StorageKey.EncodedStart(bucket, []))),
        ];
        if (partitions != All.PartitionCount || n != _defaultN) return new ReplicaForests(partitions, n, otherN, withheld);
        var fits = otherN.Count == _otherN.Count && otherN.All(_otherN.Contains) && withheld.SetEquals(_withheld);
        if (_moves.Count > 0 || fits) return this;
        var next = new ReplicaForests(partitions, n, otherN, withheld);
        if (All.IsBuilt)
            next.StartFrom(this, state.Buckets.Keys.Union(state.Links.Scopes.Keys), maxMoves: 1 + (keys / KeysPerMove));
        return next;
    }

    /// <summary>The trees to compare with a peer. A ring change compares all keys: the owners are in flux.</summary>
    public Forest SharedWith(NodeId? peer, ClusterView view)
    {
        var isSettled = view.State.Ring.IsSettled && view.Ring.PartitionCount == All.PartitionCount;
        if (_layers.Length == 1 || _moves.Count > 0 || !isSettled || peer is not { } other) return All;
        return All.Mixed(partition => Array.Find(_layers, layer => layer.Peer is null
            && Placement.For(view.State, partition, layer.N).Primaries is var primaries
            && primaries.Contains(other) && primaries.Contains(view.Self)).Forest ?? All);
    }

    /// <summary>The trees to compare with another data centre.</summary>
    public Forest SentTo(string datacenter) =>
        _unbuilt ?? Array.Find(_layers, layer => layer.Peer == datacenter).Forest ?? All;

    /// <inheritdoc cref="Forest.TryApply"/>
    public bool TryApply(RecordChange change)
    {
        for (var i = 1; i < _layers.Length; i++)
            if (Holds(i, change.Bucket)) _layers[i].Forest.TryApply(change);
        if (!_layers[0].Forest.TryApply(change)) return false;
        if (!_moves.TryGetValue(change.Bucket, out var move) || move.HasPassed(change.Token)) return true;
        // The key is still in its former layers.
        move.Toggle(change);
        return false;
    }

    /// <summary>Adds the next page of the scan.</summary>
    /// <param name="later">The changes that <see cref="TryApply"/> left to the scan, and that the page lacks.</param>
    public void Scanned(IReadOnlyList<KeySummary> keys, params IEnumerable<RecordChange> later)
    {
        if (_moves.FirstOrDefault() is (var bucket, { } move))
        {
            move.Scanned(keys);
            foreach (var change in later.Where(c => c.Bucket == bucket && move.HasPassed(c.Token))) move.Toggle(change);
            if (move.IsDone) _moves.Remove(bucket);
            if (_moves.Count == 0) _unbuilt = null;
            return;
        }
        foreach (var (i, (_, _, forest)) in _layers.Index())
            forest.Scanned([.. keys.Select(k => (k.Key, Holds(i, RecordChange.BucketOf(k.Key.Encoded)) ? k.Digest : 0))]);
        foreach (var change in later) TryApply(change);
    }

    /// <inheritdoc cref="Forest.Skip"/>
    public void Skip(StorageKey key) => Array.ForEach(_layers, layer => layer.Forest.Skip(key));

    public TreeCheckpoint Save(long commit)
    {
        // One buffer of the final size: each layer takes up to 10 MB.
        var sizes = Array.ConvertAll(_layers, layer => ForestCodec.SizeOf(layer.Forest, commit));
        var to = new ByteWriter(sizes.Sum() + (16 * (2 + sizes.Length + _otherN.Count + (5 * _withheld.Count))));
        if (_withheld.Count > 0)
        {
            // No partition count is 0.
            to.Byte(0);
            to.List(_withheld, entry =>
            {
                to.Text(entry.Peer);
                to.Fixed64(entry.Bucket);
            });
        }
        to.Count(All.PartitionCount);
        to.Count(_defaultN);
        to.Count(_otherN.Count);
        foreach (var (bucket, n) in _otherN.ToImmutableSortedDictionary())
        {
            to.Fixed64(bucket);
            to.Count(n);
        }
        foreach (var (size, (_, _, forest)) in sizes.Zip(_layers))
        {
            to.Count(size);
            ForestCodec.Write(to, forest, commit);
        }
        return new TreeCheckpoint(commit, to.WrittenMemory);
    }

    /// <exception cref="MalformedBytesException">The checkpoint is damaged.</exception>
    public static ReplicaForests Load(TreeCheckpoint checkpoint)
    {
        var from = new ByteReader(checkpoint.Trees);
        var withheld = from.TrySkip([0]) ? from.List((ref item) => (item.Text(), item.Fixed64())) : [];
        var (partitions, defaultN, otherN) = (from.Int(), from.Int(), new Dictionary<ulong, int>());
        for (var left = from.ListLength(); left > 0; left--) otherN[from.Fixed64()] = from.Int();
        var loaded = new ReplicaForests(partitions, defaultN, otherN, [.. withheld]);
        foreach (ref var layer in loaded._layers.AsSpan())
        {
            layer.Forest = ForestCodec.Load(from.BytesInPlace().ToArray(), partitions, checkpoint.Commit)
                ?? throw new MalformedBytesException("the trees do not match their checkpoint");
        }
        return loaded;
    }

    // Copies each layer from the former layer that differs only in changed buckets, and plans their moves. Leaves the
    // forests empty if a scan of all keys is cheaper, or if a changed bucket's name is no longer known.
    private void StartFrom(ReplicaForests former, IEnumerable<string> names, long maxMoves)
    {
        var changed = _otherN.Keys.Union(former._otherN.Keys).Where(b => ReplicasOf(b) != former.ReplicasOf(b))
            .Union(_withheld.Except(former._withheld).Concat(former._withheld.Except(_withheld)).Select(w => w.Bucket))
                .ToList();
        var prefixes = names.Select(name => StorageKey.EncodedStart(name, [])).ToLookup(p => RecordChange.BucketOf(p));
        if (changed.Count > maxMoves || changed.Exists(bucket => prefixes[bucket].Count() != 1)) return;

        // -1: no key had as many replicas, so the layer starts empty.
        var sources = Array.ConvertAll(_layers, layer => layer.Peer is null
            ? Array.FindIndex(former._layers, old => old.N >= layer.N)
            : Math.Max(0, Array.FindIndex(former._layers, old => old.Peer == layer.Peer)));
        foreach (var (source, (_, _, forest)) in sources.Zip(_layers))
        {
            if (source >= 0) forest.CopyFrom(former._layers[source].Forest);
            forest.Loaded();
        }
        foreach (var bucket in changed)
        {
            var crossed = _layers.Where((_, i) => Holds(i, bucket) != (sources[i] >= 0 && former.Holds(sources[i], bucket)));
            _moves[bucket] = new LayerMove(prefixes[bucket].Single(), [.. crossed.Select(layer => layer.Forest)]);
        }
        _unbuilt = new Forest(All.PartitionCount);
    }

    private bool Holds(int layer, ulong bucket) =>
        _layers[layer].Peer is { } peer ? !_withheld.Contains((peer, bucket)) : _layers[layer].N <= ReplicasOf(bucket);

    private int ReplicasOf(ulong bucket) => _otherN.GetValueOrDefault(bucket, _defaultN);
}
