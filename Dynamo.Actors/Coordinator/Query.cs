using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// One page of a query that is no <see cref="ProvenPage"/>. R replicas send the digests of their next items, and one
/// of them the sets too. The client gets the items on which they differ, which repairs them. The node keeps no state
/// between pages.
/// </summary>
internal sealed class Query
{
    private readonly RequestContext _context;
    private readonly ClientCall _call;
    private readonly QueryRequest _request;
    private readonly QuorumRules _rules;
    private readonly PageQuorum<ItemsPage> _quorum;

    private Query(RequestContext context, ClientCall call, List<NodeId> late)
    {
        (_context, _call, _request) = (context, call, (QueryRequest)call.Request);
        var (bucket, partition) = (_request.Key.Bucket, context.View.Ring.PartitionOf(_request.Key.Token));
        var rules = _request.Quorum.Over(context.OptionsOf(bucket).Quorum);
        _rules = rules with { R = rules.NodesPerRead };
        _quorum = new(context, _request, bucket, partition, [(bucket, _rules)]);
        _quorum.NoteLate(late);
    }

    /// <param name="late">The replicas that have just let an ask for this page time out.</param>
    public static void Start(RequestContext context, ClientCall call, List<NodeId> late)
    {
        var query = new Query(context, call, late);
        context.Delegate(call, query._quorum.CollectAsync(query.RequestOf), query.ReplyOf, mayDefer: true);
    }

    private ItemsRequest RequestOf(bool isFirst, bool allowsStale) =>
        new(_request.Key, _request.Range, _request.PageSize, WantsSets: isFirst) { AllowsStale = allowsStale };

    private ClientReply ReplyOf(RequestFailed? failed)
    {
        Outcome outcome = failed is null
            ? new Outcome.Found(VersionSet.Empty, _rules.R) : new Outcome.NotMet(failed.Reason, failed.Needed, failed.Had);
        _context.Node.Meter.Answered(_request, outcome, _context.Now - _call.ArrivedAt);
        var reply = failed ?? (ClientReply)PageOf([.. _quorum.Pages.Select(page => page.Items)]);
        _context.AddToTop(_request.Key.WithSortKey([]), Replies.SizeOf(reply), recordBytes: 0, siblings: 0);
        return reply;
    }

    private QueryReply PageOf(ReplicaItems[] replicas)
    {
        var (merged, scannedTo) = ItemMerge.Of(replicas, _request.Range, _request.PageSize);
        var counted = 0;
        var (items, room) = (ImmutableArray.CreateBuilder<QueriedItem>(merged.Length), new ByteBudget(2 * ItemMerge.MaxBytes));
        var (isSettled, nowMs) =
            (!_quorum.IsJoint && replicas.Length >= UnsettledUpdates.Settling(_rules), _context.Clock.NowMs);
        foreach (var (key, set) in merged)
        {
            if (_request.OmitsItems && set?.IsGone(nowMs) is false)
            {
                counted++;
                continue;
            }
            var got = set is null ? null : GetReply.Of(key, new(set, replicas.Length), isSettled, _context.Tokens, nowMs);
            // Every replica of the majority has listed this very set.
            if (got is not null && _request.Quorum.Settles && !_quorum.MayBeStale) got = got with { IsSettled = true };
            var item = new QueriedItem(key.Encoded.AsMemory(^key.SortKey.Length), got);
            if (!room.TryTake(Replies.SizeOf(item)))
            {
                scannedTo = merged[items.Count + counted - 1].Key;
                break;
            }
            items.Add(item);
        }
        return new(_request.Id, items.DrainToImmutable(), scannedTo?.SortKey.ToArray(), _rules.R)
        {
            MayBeStale = _quorum.MayBeStale,
            Tally = _request.TallyOf(ItemMerge.Examined(replicas, _request.Range, scannedTo), counted),
        };
    }
}
