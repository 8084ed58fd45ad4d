using System.Runtime.InteropServices;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Sorts the admitted puts of one message into those that can be a <see cref="PutGroup"/>. The view must not change while it holds any.</summary>
internal sealed class PutGathering(RequestChecks checks)
{
    // Each put is compared with all ways. In a large cluster there are as many as puts, and nothing is gained.
    private const int MaxWays = 8;
    private readonly Way[] _ways = [.. Enumerable.Range(0, MaxWays).Select(_ => new Way())];
    private readonly List<ulong> _writeIds = [];
    private int _used;
    private int _taken;

    /// <summary>Puts that were added, and not taken yet.</summary>
    public int Count { get; private set; }

    /// <inheritdoc cref="Count"/>
    public IEnumerable<PutRequest> All => _ways[_taken.._used].SelectMany(way => way.Puts);

    /// <summary>Whether a put of this write was added: see <see cref="RecentWrites"/>, which knows of it only once it has begun.</summary>
    public bool Has(ulong writeId) => writeId != 0 && _writeIds.Contains(writeId);

    /// <returns>False: the request has to be coordinated alone.</returns>
    public bool TryAdd(ClientRequest request, ClusterView view)
    {
        if (request is not PutRequest { IsDelete: false, Terms: null, Trace: null, IsLarge: false, Quorum.IsNone: true } put || WayOf(put, view) is not { } way) return false;
        way.Puts.Add(put);
        _writeIds.Add(put.WriteId);
        Count++;
        return true;
    }

    /// <summary>Takes the next puts that go the same way, in the order in which they came.</summary>
    /// <returns>Null: none are left.</returns>
    public PutRequest[]? Take()
    {
        if (_taken == _used)
        {
            (_used, _taken) = (0, 0);
            _writeIds.Clear();
            return null;
        }
        var way = _ways[_taken++];
        var puts = CollectionsMarshal.AsSpan(way.Puts).ToArray();
        way.Puts.Clear();
        Count -= puts.Length;
        return puts;
    }

    private Way? WayOf(PutRequest put, ClusterView view)
    {
        var partition = view.Ring.PartitionOf(put.Key.Token);
        foreach (var way in _ways.AsSpan(0, _used))
            if (put.Key.SharesBucket(way.Puts[0].Key) && SharedCoordination.GoAlike(partition, way.Partition, way.N, view)) return way;
        var bucket = checks.OptionsOf(view, put);
        if (_used == MaxWays || !SharedCoordination.MayBegin(partition, bucket, view)) return null;
        var begun = _ways[_used++];
        (begun.Partition, begun.N) = (partition, bucket.Quorum.N);
        return begun;
    }

    private sealed class Way
    {
        /// <summary>That of its first put.</summary>
        public int Partition { get; set; }

        /// <summary>That of the bucket which all its puts have.</summary>
        public int N { get; set; }

        public List<PutRequest> Puts { get; } = [];
    }
}
