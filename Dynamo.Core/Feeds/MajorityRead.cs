using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Feeds;

internal enum ReplicaStep
{
    ReadDigest,
    ReadSet,
    Write,
}

/// <summary>
/// The read behind one event. It merges the source's record with a majority of complete primaries, and writes the result
/// back until a majority holds it. Every later read meets that majority, so events never go back.
/// </summary>
/// <param name="groups">See <see cref="Replicas.ReadQuorums.Of"/>.</param>
/// <param name="own">The record of the member whose index listed the key.</param>
internal sealed class MajorityRead(StorageKey key, QuorumGroup[] groups, ConflictMode mode, Record own)
{
    // A replica's last step, and the digest that it then held; null: the step is running or has failed.
    private readonly List<(NodeId Node, ReplicaStep Step, ulong? Held)> _replicas = [];
    private readonly List<NodeId> _differing = [];
    private readonly Record _own = own;
    private Record _merged = own;
    private bool _isRead;

    public StorageKey Key => key;

    public VersionSet Merged => _merged.Versions;

    /// <summary>A majority holds <see cref="Merged"/>.</summary>
    public bool IsSettled { get; private set; }

    /// <summary>Why the read cannot settle; null: it has settled, or still may.</summary>
    public (ReplicaStep Step, int Needed, int Had)? Shortfall { get; private set; }

    /// <summary>The <see cref="FeedRow.State"/> of a record once its expired values are buried.</summary>
    public static ulong StateOf(StorageKey key, VersionSet set, long nowMs) => FeedRow.StateOf(
        VersionCodec.Digest(key, set.Committed()),
        set.Siblings.Where(s => s.IsLive(nowMs) && s.ExpiresMs != 0).Select(s => s.ExpiresMs).DefaultIfEmpty().Min());

    /// <summary>Call again once every step has been answered or has failed.</summary>
    /// <param name="candidates">The nodes that may be asked, the best first.</param>
    /// <returns>Empty: the read has ended.</returns>
    public List<(NodeId Node, ReplicaStep Step)> Next(ImmutableArray<NodeId> candidates)
    {
        if (IsSettled || Shortfall is not null) return [];
        var steps = _differing.ConvertAll(node => (node, ReplicaStep.ReadSet));
        _differing.Clear();
        if (!_isRead)
        {
            var step = _own.Versions.IsKnownByDigest ? ReplicaStep.ReadDigest : ReplicaStep.ReadSet;
            Choose(steps, step, node => HeldBy(node) is not null, candidates.Where(node => PlaceOf(node) < 0));
            _isRead = steps.Count == 0 && Shortfall is null;
        }
        if (_isRead)
        {
            var digest = _merged.Digest(key);
            var unwritten = candidates.Where(node =>
                PlaceOf(node) is var at && (at < 0 || _replicas[at].Step != ReplicaStep.Write));
            Choose(steps, ReplicaStep.Write, node => HeldBy(node) == digest, unwritten);
            IsSettled = steps.Count == 0 && Shortfall is null;
        }
        foreach (var (node, step) in steps) Note(node, step, held: null);
        return steps;
    }

    /// <summary>A complete replica has this digest, or a set that did not fit its response.</summary>
    public void AnsweredDigest(NodeId node, ulong digest)
    {
        if (digest == 0 || (digest == _own.Digest(key) && _own.Versions.IsKnownByDigest))
            Note(node, ReplicaStep.ReadDigest, digest);
        else
            _differing.Add(node);
    }

    /// <summary>A complete replica has this record. The source reports itself so too.</summary>
    public void AnsweredSet(NodeId node, Record record)
    {
        _merged = _merged.Merge(record.Versions, mode);
        Note(node, ReplicaStep.ReadSet, record.Digest(key));
    }

    public void Stored(NodeId node) => Note(node, ReplicaStep.Write, _merged.Digest(key));

    private void Choose(
        List<(NodeId Node, ReplicaStep Step)> steps, ReplicaStep step, Func<NodeId, bool> counts, IEnumerable<NodeId> open)
    {
        foreach (var group in groups)
        {
            var had = group.Nodes.Count(CountsOrIsAsked);
            if (had >= group.Needed) continue;
            NodeId[] more =
                [.. open.Where(node => group.Nodes.Contains(node) && !CountsOrIsAsked(node)).Take(group.Needed - had)];
            if (had + more.Length < group.Needed)
            {
                Shortfall = (step, group.Needed, had + more.Length);
                steps.Clear();
                return;
            }
            steps.AddRange(more.Select(node => (node, step)));
        }

        bool CountsOrIsAsked(NodeId node) => counts(node) || steps.Exists(asked => asked.Node == node);
    }

    private int PlaceOf(NodeId node)
    {
        var place = _replicas.Count - 1;
        while (place >= 0 && _replicas[place].Node != node) place--;
        return place;
    }

    private ulong? HeldBy(NodeId node) => PlaceOf(node) is var place and >= 0 ? _replicas[place].Held : null;

    private void Note(NodeId node, ReplicaStep step, ulong? held) => _replicas.Add((node, step, held));
}
