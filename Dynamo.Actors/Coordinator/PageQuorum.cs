using Akka.Actor;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Collects one page of a listing or query from R primaries of a partition, and from the joint quorum while the ring or
/// N changes. Only the constructor reads the coordinator's state.
/// </summary>
/// <typeparam name="TPage">The response of a replica.</typeparam>
internal sealed class PageQuorum<TPage>
    where TPage : class, IReplicaPage
{
    private readonly ClientRequest _request;
    private readonly int _partition;
    private readonly QuorumGroup[] _groups;
    private readonly Replica[] _replicas;
    private readonly TimeSpan _patience;
    private readonly bool _allowsStale;
    private readonly bool _hintsAtStale;
    private readonly bool _isChanging;
    private readonly List<(Replica Replica, TPage Page)> _listed = [];
    private readonly List<Replica> _late = [];
    private string _refusal = "";
    private int _refusers;
    private TimeSpan _timeout;

    /// <param name="quorums">Each bucket whose quorum the page must meet.</param>
    public PageQuorum(
        RequestContext context, ClientRequest request, string bucket, int partition,
        IEnumerable<(string Bucket, QuorumRules Rules)> quorums, ReadPurpose purpose = ReadPurpose.Page)
    {
        var view = context.View;
        (_request, _partition, _timeout) = (request, partition, context.Settings.Request.ReplicaTimeout);
        // Two rounds may have timed out before, and a failure must still reach the client before its own timeout.
        var whole = context.Settings.Request.Timeout;
        if (request.TimeoutMs > 0 && request.TimeoutMs < whole.TotalMilliseconds) whole = TimeSpan.FromMilliseconds(request.TimeoutMs);
        _patience = (whole - (2 * _timeout)) / 2;
        QuorumGroup[][] byBucket =
            [.. quorums.Select(quorum => ReadQuorums.Of(view, quorum.Bucket, quorum.Rules, partition, purpose))];
        (_groups, _isChanging) = ([.. byBucket.SelectMany(groups => groups)], byBucket.Any(groups => groups.Length > 1));
        _allowsStale = request.Stale.Allow(view.State, bucket);
        _hintsAtStale = request.Stale == StaleReads.AsBucket && !_allowsStale && !view.State.IsLinearizable(bucket);
        _replicas =
        [
            .. from node in _groups.SelectMany(quorum => quorum.Nodes).Distinct()
               let actor = context.Replicas.ActorOf(node, NodePaths.Replica)
               where actor is not null && ((!IsJoint && !_allowsStale) || view.IsHealthy(node))
               orderby !view.IsHealthy(node), node != view.Self
               select new Replica(node, actor, view.IsHealthy(node)),
        ];
    }

    /// <param name="isFirst">No replica has sent a page, and this one is the first of its round.</param>
    /// <param name="allowsStale">The quorum is missed, so an incomplete replica may respond.</param>
    public delegate IWireMessage RequestMaker(bool isFirst, bool allowsStale);

    public bool IsJoint => _groups.Length > 1;

    /// <summary>The pages missed the quorum, and the request allows that.</summary>
    public bool MayBeStale { get; private set; }

    public IEnumerable<TPage> Pages => _listed.Select(listed => listed.Page);

    public IEnumerable<IActorRef> Senders => _listed.Select(listed => listed.Replica.Actor);

    /// <summary>Call before <see cref="CollectAsync"/>, which then asks these replicas only if the others do not suffice.</summary>
    public void NoteLate(List<NodeId> nodes) => _late.AddRange(_replicas.Where(replica => nodes.Contains(replica.Node)));

    /// <returns>Null: the pages suffice.</returns>
    public async Task<RequestFailed?> CollectAsync(RequestMaker request)
    {
        var prompt = _late.Count == 0 ? _replicas : [.. _replicas.Except(_late)];
        var (wanted, asked) = (IsJoint ? prompt.Length : _groups[0].Needed, 0);
        while (_listed.Count < wanted && asked < prompt.Length)
            asked += await AskAsync([.. prompt.Skip(asked).Take(wanted - _listed.Count)], request);
        // Replicas that refuse writes must not outvote the others.
        if (_refusers == _listed.Count)
            await AskAsync([.. prompt.Skip(asked).Where(replica => replica.IsHealthy)], request);
        // A page over many tombstones can outlast the replica timeout on every node.
        if (_late.Count > 0 && !_allowsStale && _patience > _timeout && Shortfall() is not null)
        {
            _timeout = _patience;
            await AskAsync([.. _late], request);
        }
        if (Shortfall() is not var (needed, had)) return null;
        if (_allowsStale)
            await AskAsync([.. _replicas.Where(replica => !HasListed(replica.Node))], request, allowsStale: true);
        MayBeStale = _allowsStale && _listed.Count > 0;
        var reason = (_isChanging ? "the ring or N is changing, and " : "")
            + $"{had} of the {needed} replicas needed listed partition {_partition}{_refusal}"
            + NodeNames.MissingIn(_request.BucketName, MissingNodes())
            + (_hintsAtStale ? $"; {StaleReadRules.Hint}" : "");
        return MayBeStale ? null : new RequestFailed(_request.Id, FailureKind.QuorumNotMet, reason, needed, had);
    }

    private (int Needed, int Had)? Shortfall() => QuorumGroup.Shortfall(_groups, HasListed, min: 1)
        ?? (_refusers == _listed.Count && _late.Count > 0 ? (_refusers + 1, _refusers) : null);

    private NodeId[] MissingNodes() =>
        [.. _groups.SelectMany(group => group.Nodes).Distinct().Where(node => !HasListed(node))];

    private bool HasListed(NodeId node) => _listed.Exists(listed => listed.Replica.Node == node);

    /// <returns>The number of replicas asked.</returns>
    private async Task<int> AskAsync(Replica[] round, RequestMaker request, bool allowsStale = false)
    {
        var asks = round.Select((to, place) => AskAsync(to.Actor, request(place == 0 && _listed.Count == 0, allowsStale)));
        foreach (var (replica, response) in round.Zip(await Task.WhenAll(asks)))
        {
            if (response is AdminRefused refused) _refusal = $"; {refused.Reason}";
            _late.Remove(replica);
            if (response is null && replica.IsHealthy) _late.Add(replica);
            if (response is not TPage page) continue;
            _listed.Add((replica, page));
            if (page.RefusesWrites) _refusers++;
        }
        return round.Length;
    }

    private Task<object?> AskAsync(IActorRef replica, IWireMessage request) => replica.Ask<object>(request, _timeout).OrNullOnTimeout();

    private sealed record Replica(NodeId Node, IActorRef Actor, bool IsHealthy);
}
