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

    /// <summary>The <see cref="FeedRow.State"/> of <see cref="Merged"/> once its expired values are buried.</summary>
    public ulong StateAt(long nowMs)
    {
        var firstExpiryMs = 0L;
        foreach (var sibling in Merged.Siblings)
        {
            var expires = sibling.IsLive(nowMs) && sibling.ExpiresMs != 0;
            if (expires && (firstExpiryMs == 0 || sibling.ExpiresMs < firstExpiryMs)) firstExpiryMs = sibling.ExpiresMs;
        }
        var committed = Merged.Committed();
        var digest = ReferenceEquals(committed, Merged) ? _merged.Digest(key) : VersionCodec.Digest(key, committed);
        return FeedRow.StateOf(digest, firstExpiryMs);
    }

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
            Choose(steps, step, candidates);
            _isRead = steps.Count == 0 && Shortfall is null;
        }
        if (_isRead)
        {
            Choose(steps, ReplicaStep.Write, candidates);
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

    private void Choose(List<(NodeId Node, ReplicaStep Step)> steps, ReplicaStep step, ImmutableArray<NodeId> candidates)
    {
        foreach (var group in groups)
        {
            var had = 0;
            foreach (var node in group.Nodes) had += CountsOrIsAsked(node) ? 1 : 0;
            foreach (var node in candidates)
            {
                if (had >= group.Needed || !IsOpenTo(node, step) || !group.Nodes.Contains(node) || CountsOrIsAsked(node)) continue;
                steps.Add((node, step));
                had++;
            }
            if (had >= group.Needed) continue;
            Shortfall = (step, group.Needed, had);
            steps.Clear();
            return;
        }

        bool CountsOrIsAsked(NodeId node)
        {
            foreach (var asked in steps)
                if (asked.Node == node) return true;
            return step == ReplicaStep.Write ? HeldBy(node) == _merged.Digest(key) : HeldBy(node) is not null;
        }
    }

    // A replica is chosen for one read and one write at most.
    private bool IsOpenTo(NodeId node, ReplicaStep step) =>
        PlaceOf(node) is var at && (at < 0 || (step == ReplicaStep.Write && _replicas[at].Step != ReplicaStep.Write));

    private int PlaceOf(NodeId node)
    {
        var place = _replicas.Count - 1;
        while (place >= 0 && _replicas[place].Node != node) place--;
        return place;
    }

    private ulong? HeldBy(NodeId node) => PlaceOf(node) is var place and >= 0 ? _replicas[place].Held : null;

    private void Note(NodeId node, ReplicaStep step, ulong? held) => _replicas.Add((node, step, held));
}
