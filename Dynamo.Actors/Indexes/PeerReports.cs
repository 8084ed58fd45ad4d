using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>The last response of each peer that a node has asked about its indexes.</summary>
internal sealed class PeerReports
{
    private static readonly TimeSpan Memory = TimeSpan.FromSeconds(10);

    private readonly Dictionary<NodeId, (SlicesReport Response, TimeSpan At)> _last = [];

    public void Add(NodeId peer, SlicesReport response, TimeSpan now) => _last[peer] = (response, now);

    /// <returns>Null: the peer has not reported the index lately.</returns>
    public (SliceReport Report, TimeSpan At)? Of(NodeId peer, IndexGeneration index, TimeSpan now)
    {
        if (!_last.TryGetValue(peer, out var last) || now - last.At > Memory) return null;
        var (bucket, name, label) = (index.Bucket, index.Name, index.Label);
        var report = last.Response.Indexes.FirstOrDefault(of => (of.Bucket, of.Name, of.Label) == (bucket, name, label));
        return report is null ? null : (report, last.At);
    }
}
