using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// A node's hash trees, one forest for each N in use. The forest of an N has the keys with at least N replicas. Two
/// owners compare the forest of the keys that both must hold, so buckets with different N leave their trees equal.
/// </summary>
internal sealed class ReplicaForests
{
    private readonly int _defaultN;
    private readonly Dictionary<ulong, int> _otherN;
    private readonly (int N, Forest Forest)[] _layers;

    /// <param name="otherN">The N of each bucket that differs, by <see cref="RecordChange.BucketOf"/>.</param>
    public ReplicaForests(int partitions, int defaultN, Dictionary<ulong, int> otherN)
    {
        (_defaultN, _otherN) = (defaultN, otherN);
        _layers = [.. otherN.Values.Append(defaultN).Distinct().Order().Select(n => (n, new Forest(partitions)))];
    }

    /// <summary>The forest of all keys.</summary>
    public Forest All => _layers[0].Forest;

    /// <summary>Empty forests of the same shape.</summary>
    public ReplicaForests Emptied() => new(All.PartitionCount, _defaultN, _otherN);

    /// <returns>These forests if they fit the cluster's partitions and buckets; otherwise empty ones that do.</returns>
    public ReplicaForests For(ClusterState state, BucketOptions defaults)
    {
        if (state.Ring.Serving.IsNone) return this;
        var (partitions, n, otherN) = (state.Ring.Serving.PartitionCount, defaults.Quorum.N, new Dictionary<ulong, int>());
        foreach (var (name, bucket) in state.Buckets)
        {
            var holders = state.OpenMoveOf(name)?.MaxN ?? bucket.Options.Quorum.N;
            if (holders != n) otherN[RecordChange.BucketOf(StorageKey.EncodedStart(name, []))] = holders;
        }
        var fits = partitions == All.PartitionCount && n == _defaultN
            && otherN.Count == _otherN.Count && otherN.All(_otherN.Contains);
        return fits ? this : new ReplicaForests(partitions, n, otherN);
    }

    /// <summary>The trees to compare with a peer. A ring change compares all keys: the owners are in flux.</summary>
    public Forest SharedWith(NodeId? peer, ClusterView view)
    {
        var isSettled = view.State.Ring.IsSettled && view.Ring.PartitionCount == All.PartitionCount;
        if (_layers.Length == 1 || !isSettled || peer is not { } other) return All;
        return All.Mixed(partition => Array.Find(_layers, layer =>
            Placement.For(view.State, partition, layer.N).Primaries is var primaries
            && primaries.Contains(other) && primaries.Contains(view.Self)).Forest ?? All);
    }

    /// <inheritdoc cref="Forest.TryApply"/>
    public bool TryApply(RecordChange change)
    {
        for (var i = 1; i < _layers.Length && _layers[i].N <= ReplicasOf(change.Bucket); i++)
            _layers[i].Forest.TryApply(change);
        return All.TryApply(change);
    }

    /// <inheritdoc cref="Forest.Scanned"/>
    public void Scanned(IReadOnlyList<KeySummary> keys)
    {
        foreach (var (n, forest) in _layers)
            forest.Scanned([.. keys.Select(k => (k.Key, ReplicasOf(RecordChange.BucketOf(k.Key.Encoded)) < n ? 0 : k.Digest))]);
    }

    /// <inheritdoc cref="Forest.Skip"/>
    public void Skip(StorageKey key) => Array.ForEach(_layers, layer => layer.Forest.Skip(key));

    public TreeCheckpoint Save(long commit)
    {
        var to = new ByteWriter();
        to.Count(All.PartitionCount);
        to.Count(_defaultN);
        to.Count(_otherN.Count);
        foreach (var (bucket, n) in _otherN.ToImmutableSortedDictionary())
        {
            to.Fixed64(bucket);
            to.Count(n);
        }
        foreach (var (_, forest) in _layers) to.Bytes(ForestCodec.Save(forest, commit));
        return new TreeCheckpoint(commit, to.ToArray());
    }

    /// <exception cref="MalformedBytesException">The checkpoint is damaged.</exception>
    public static ReplicaForests Load(TreeCheckpoint checkpoint)
    {
        var from = new ByteReader(checkpoint.Trees);
        var (partitions, defaultN, otherN) = (from.Int(), from.Int(), new Dictionary<ulong, int>());
        for (var left = from.ListLength(); left > 0; left--) otherN[from.Fixed64()] = from.Int();
        var loaded = new ReplicaForests(partitions, defaultN, otherN);
        foreach (ref var layer in loaded._layers.AsSpan())
        {
            layer.Forest = ForestCodec.Load(from.BytesInPlace().ToArray(), partitions, checkpoint.Commit)
                ?? throw new MalformedBytesException("the trees do not match their checkpoint");
        }
        return loaded;
    }

    private int ReplicasOf(ulong bucket) => _otherN.GetValueOrDefault(bucket, _defaultN);
}
