using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>The last response of each peer that a node has asked about its indexes.</summary>
internal sealed class PeerReports
{
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    private readonly Dictionary<NodeId, (IWireMessage Response, TimeSpan At)> _last = [];

    public void Add(NodeId peer, IWireMessage response, TimeSpan now) => _last[peer] = (response, now);

    /// <summary>The report of a peer below feature level 0.10.0, which follows all slices.</summary>
    public FollowerReport? WholeOf(NodeId peer, IndexGeneration index) =>
        (_last.GetValueOrDefault(peer).Response as FollowersReport)?.Followers.FirstOrDefault(
            of => (of.Bucket, of.Name, of.Version) == (index.Bucket, index.Name, index.Register.Version));

    /// <returns>Null: the peer has not reported the index lately.</returns>
    public (SliceReport Report, TimeSpan At)? Of(NodeId peer, IndexGeneration index, TimeSpan now)
    {
        if (!_last.TryGetValue(peer, out var last) || now - last.At > Memory) return null;
        var (bucket, name, label) = (index.Bucket, index.Name, index.Label);
        var report = WholeOf(peer, index) is { Failure: var failure }
            ? new SliceReport(bucket, name, label, SliceSet.All, null, 0, 0, KeepsCursor: failure == "", failure)
            : (last.Response as SlicesReport)?.Indexes.FirstOrDefault(of => (of.Bucket, of.Name, of.Label) == (bucket, name, label));
        return report is null ? null : (report, last.At);
    }
}
