using Dynamo.Actors.Storage;
using Dynamo.Core.Links;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Links;

/// <summary>This node's end of the link to one data centre.</summary>
internal sealed class Link
{
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(30);

    private readonly LinkNode _node;
    private readonly LinkComparer _comparer;
    private readonly TimeSpan _openedAt;
    private readonly long _savedReceivedMs;

    public Link(LinkNode node, string peer)
    {
        (_node, _openedAt, Channel) = (node, node.Now, new LinkChannel(node, peer));
        var from = new ByteReader(node.Engine.TryGet(SavedName, node.Log));
        var position = node.Engine.Journal.Head;
        if (from.Left == 3 * sizeof(ulong) && from.Fixed64() == Channel.Generation)
            (position, _savedReceivedMs) = ((long)from.Fixed64(), (long)from.Fixed64());
        Shipper = new JournalShipper(node, Channel, position);
        Recovery = new RecoveryTracker(node.View.Ring.PartitionCount);
        _comparer = new LinkComparer(node, Channel, Recovery);
        node.Run(Channel.BeatAsync());
        node.Run(_comparer.RunAsync());
    }

    public LinkChannel Channel { get; }

    public JournalShipper Shipper { get; }

    public RecoveryTracker Recovery { get; }

    public string Peer => Channel.Peer;

    /// <summary>The age of the recovery point; without one, of the link on this node.</summary>
    public TimeSpan Lag => _node.Now - (Recovery.Point?.At ?? _openedAt);

    private bool HasSkew => Math.Abs(Channel.SkewMs) > _node.Settings.Clock.MaxSkew.TotalMilliseconds;

    public LinkProgress Progress => new(Peer, Channel.Generation)
    {
        Failure = Channel.Failure,
        JournalFrom = Shipper.Cursor.From,
        ShippedTo = Shipper.Cursor.ShippedTo,
        Proof = _comparer.Proof,
        NeedsProofAfter = Recovery.NeedsProofAfter,
        Sent = Recovery.Point,
        Received = Channel.Received,
        SavedReceivedMs = _savedReceivedMs,
        BacklogBytes = Shipper.BacklogBytes,
        WireBytes = Channel.WireBytes,
    };

    private string SavedName => $"link {Peer}";

    public IEnumerable<string> Warnings()
    {
        if (HasSkew)
        {
            yield return $"the clocks of {Peer} differ from those of {_node.Name} by more than dynamo.clock.max-skew: "
                + "TTLs are off, and last-write-wins buckets may keep the earlier write";
        }
        if (Lag < MaxLag) yield break;
        var down = _node.Members.Where(member => !_node.View.IsHealthy(member)).ToArray();
        var cause = Channel.Failure != "" ? Channel.Failure
            : down.Length > 0 ? $"start, replace or force-remove node {down[0]}, which may hold unsent writes"
            : Recovery.NeedsProofAfter is null ? "the journals are catching up"
            : _comparer.Failure ?? "hash trees are being compared";
        yield return $"the recovery point in {Peer} is over {MaxLag.TotalSeconds} s old: {cause}";
    }

    public async Task SaveAsync()
    {
        var to = new ByteWriter();
        to.Fixed64(Channel.Generation);
        to.Fixed64((ulong)Shipper.Cursor.Confirmed);
        to.Fixed64((ulong)(Channel.Received?.WallMs ?? _savedReceivedMs));
        await _node.InTurn(_node.Engine.SetMetaAsync(SavedName, to.ToArray()));
    }
}
