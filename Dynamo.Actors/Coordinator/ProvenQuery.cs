using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// One page of a query on which the replicas agree. The own store writes the reply, and R - 1 witnesses confirm it by its
/// <see cref="PageProof"/>. Any other page goes to <see cref="Query"/>, which compares the replicas item by item.
/// </summary>
internal sealed class ProvenQuery(RequestContext context, ClientCall call, List<NodeId> witnesses, int r)
{
    private readonly List<NodeId> _late = [];
    private int _awaited = r - 1;
    private bool _isConfirmed = true;

    public static void Start(RequestContext context, ClientCall call)
    {
        var request = (QueryRequest)call.Request;
        var rules = request.Quorum.Over(context.OptionsOf(request.Key.Bucket).Quorum);
        if (Witnesses.Of(context.View, request.Key, rules, context.Spares) is not { } witnesses)
        {
            Query.Start(context, call, late: []);
            return;
        }
        var rows = context.RowWriterOf(rules with { R = rules.NodesPerRead }) with { IsSettled = request.Quorum.Settles };
        var read = new ItemsRead(request, rows);
        context.Admission.BeginDelegation(call);
        context.Pages.Read(read, new ProvenQuery(context, call, witnesses, rules.NodesPerRead).OnPage);
    }

    private void OnPage(OwnPage? own)
    {
        if (own is null) _late.Add(context.View.Self);
        if (own is not OwnPage.Items page) Compare();
        else if (_awaited == 0) Reply(page.Reply);
        else foreach (var witness in witnesses.Take(_awaited)) Ask(witness, page);
    }

    private void Ask(NodeId witness, OwnPage.Items page) => context.Pages.Confirm(witness, page.Claim, verdict =>
    {
        if (verdict is null) _late.Add(witness);
        if (verdict is null or ProofVerdict.Abstains) context.Spares.Avoid(witness, context.Now);
        _isConfirmed &= verdict == ProofVerdict.Equal;
        if (--_awaited > 0) return;
        if (_isConfirmed) Reply(page.Reply);
        else Compare();
    });

    private void Reply(EncodedReply page)
    {
        context.Admission.EndDelegation(call);
        context.Node.Meter.Answered(call.Request, new Outcome.Found(VersionSet.Empty, r), context.Now - call.ArrivedAt);
        context.AddToTop(call.Request.Key.WithSortKey([]), page.Bytes.Length, recordBytes: 0, siblings: 0);
        context.Replies.Add(call, page);
    }

    private void Compare()
    {
        context.Admission.EndDelegation(call);
        try
        {
            Query.Start(context, call, _late);
        }
        catch (BadQuorumException e)
        {
            // The bucket has changed meanwhile.
            context.Admission.Reject(call, e);
        }
    }
}
