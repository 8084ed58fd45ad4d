using Dynamo.Actors.Storage;
using Dynamo.Core.Feeds;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Links;

/// <summary>This node's end of the link to one data centre, under one set of scopes.</summary>
internal sealed class Link
{
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(30);

    private readonly LinkNode _node;
    private readonly LinkComparer _comparer;
    private readonly TimeSpan _openedAt;
    private readonly Saved _saved;
    private TimeSpan? _rolledBackAt;

    /// <param name="former">The link to the same peer under the former scopes, or null.</param>
    public Link(LinkNode node, string peer, Link? former)
    {
        (_node, _openedAt, Channel) = (node, former?._openedAt ?? node.Now, new LinkChannel(node, peer));
        var pair = node.Links.PairOf(node.Name, peer);
        _saved = (former?.Current ?? Load()) is { } saved && saved.Pair == pair ? saved
            : new(pair, node.Engine.Journal.Head, 0, 0);
        Shipper = new JournalShipper(node, Channel, _saved.Position);
        Recovery = new RecoveryTracker(node.View.Ring.PartitionCount);
        Heartbeat = new LinkHeartbeat(node, Channel, () => OwnFacts);
        _comparer = new LinkComparer(node, Channel, Recovery);
        node.Run(Heartbeat.RunAsync());
        node.Run(_comparer.RunAsync());
    }

    public LinkChannel Channel { get; }

    public LinkHeartbeat Heartbeat { get; }

    public JournalShipper Shipper { get; }

    public RecoveryTracker Recovery { get; }

    public string Peer => Channel.Peer;

    /// <summary>The recovery point of this data centre in the peer, unless the peer has been rolled back since.</summary>
    public RecoveryPoint? Sent => Recovery.Point?.At < Channel.Life.RolledBackAt ? null : Recovery.Point;

    /// <summary>The age of the recovery point; without one, of the link on this node.</summary>
    public TimeSpan Lag => Sent is { } sent ? _node.Now - sent.At
        : SavedSentMs > 0 ? TimeSpan.FromMilliseconds(Math.Max(0, _node.Clock.NowMs - SavedSentMs)) : _node.Now - _openedAt;

    public SiteFacts OwnFacts => new(_node.Agreed)
    {
        IsHeld = _node.Site.IsHeld,
        MayBeCopy = _node.MayBeCopy || Channel.Life.IsOld,
        Seeding = _node.Site.Seeding,
        Lost = _node.Site.Lost,
        Refusal = _node.Engine.Failure ?? _node.Engine.Space.Refusal ?? "",
        Obstacle = Obstacle ?? "",
        Feeds = FeedRules.SharedWith(_node.View.State, _node.Name, Channel.Peer),
    };

    private bool HasSkew => Math.Abs(Heartbeat.SkewMs) > _node.Settings.Clock.MaxSkew.TotalMilliseconds;

    private long SavedSentMs => Channel.Life.RolledBackAt is null ? _saved.SentMs : 0;

    // Why no proof of this data centre ends.
    private string? Obstacle => Channel.Life.IsOld ? SiteCompleteness.WhyHeld(_node.Name)
        : CleanStops.Awaited(_node.Owners) is [var down, ..]
        ? $"node {down} of {_node.Name} may hold the only copy of a write: start, replace or force-remove it"
        : Recovery.NeedsProofAfter is null ? null : _comparer.Failure;

    private Saved Current => new(
        _saved.Pair, Shipper.Cursor.Confirmed, Heartbeat.Received?.WallMs ?? _saved.ReceivedMs, Sent?.WallMs ?? SavedSentMs);

    public LinkProgress Progress(bool withProofs = false)
    {
        // Before any report, so that no journal carries a lost point forward.
        if (Channel.Life.RolledBackAt is { } at && _rolledBackAt != at) Shipper.Cursor.Disown((_rolledBackAt = at).Value);
        var stoppage = Channel.Stoppage;
        return new(Peer, Channel.Generation)
        {
            Failure = stoppage?.Reason ?? "",
            Phase = stoppage?.Phase
                ?? Channel.Life.Flow(_node.Links, needsProof: Sent is null || Recovery.NeedsProofAfter is not null),
            IsPeerHeld = Channel.Life.Facts?.IsHeld ?? false,
            Obstacle = Obstacle ?? Channel.Life.Facts?.Obstacle ?? "",
            JournalFrom = Shipper.Cursor.From,
            ShippedTo = Shipper.Cursor.ShippedTo,
            Proof = _comparer.Proof,
            ProvenAt = withProofs ? Recovery.Pending(notBefore: Channel.Life.RolledBackAt) : [],
            Gathered = withProofs ? Recovery.Gathered : null,
            NeedsProofAfter = Recovery.NeedsProofAfter,
            Sent = Sent,
            Received = Heartbeat.Received,
            SavedReceivedMs = _saved.ReceivedMs,
            SavedSentMs = SavedSentMs,
            BacklogBytes = Shipper.BacklogBytes,
            WireBytes = Channel.WireBytes,
        };
    }

    public IEnumerable<string> Warnings()
    {
        if (HasSkew)
        {
            yield return $"the clocks of {Peer} differ from those of {_node.Name} by more than dynamo.clock.max-skew: "
                + "TTLs are off, and last-write-wins buckets may keep the earlier write";
        }
        if (Channel.Life.DriftWarning(_node.Agreed) is { } drift) yield return drift;
        if (Channel.Life.IsOld && !_node.Site.IsHeld) yield return SiteCompleteness.WhyHeld(_node.Name);
        if (Channel.Life.Facts is { IsHeld: true }) yield return SiteCompleteness.WhyHeld(Peer);
        if (Lag < MaxLag || _node.Now - _openedAt < MaxLag) yield break;
        var cause = Channel.Stoppage?.Reason ?? Obstacle
            ?? (CleanStops.Excused(_node.Owners) is { } stopped
                ? $"only comparisons advance it while node {stopped} is stopped"
                : Recovery.NeedsProofAfter is null ? "the journals are catching up" : "hash trees are being compared");
        yield return $"the recovery point in {Peer} is over {MaxLag.TotalSeconds} s old: {cause}";
    }

    public async Task SaveAsync()
    {
        var (pair, position, receivedMs, sentMs) = Current;
        var to = new ByteWriter();
        foreach (var number in (ulong[])[pair, (ulong)position, (ulong)receivedMs, (ulong)sentMs]) to.Fixed64(number);
        await _node.InTurn(_node.Engine.SetMetaAsync($"points {Peer}", to.ToArray()));
    }

    private Saved? Load()
    {
        var from = new ByteReader(_node.Engine.TryGet($"points {Peer}", _node.Log));
        if (from.Left == 4 * sizeof(ulong))
            return new(from.Fixed64(), (long)from.Fixed64(), (long)from.Fixed64(), (long)from.Fixed64());
        // A store of 0.6.0 has only this row.
        from = new ByteReader(_node.Engine.TryGet($"link {Peer}", _node.Log));
        return from.Left == 3 * sizeof(ulong) && from.Fixed64() == Channel.Generation
            ? new(_node.Links.PairOf(_node.Name, Peer), (long)from.Fixed64(), (long)from.Fixed64(), 0) : null;
    }

    /// <param name="Pair">See <see cref="LinkState.PairOf"/>.</param>
    /// <param name="Position">In the journal.</param>
    private sealed record Saved(ulong Pair, long Position, long ReceivedMs, long SentMs);
}
