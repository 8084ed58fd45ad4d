using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// One page of a query or listing on which the replicas agree. The own store writes the reply, and R - 1 witnesses
/// confirm it by its <see cref="PageProof"/>. Any other page goes to <see cref="Query"/> or <see cref="Listing"/>, which
/// compare the replicas key by key.
/// </summary>
internal sealed class ProvenPage(RequestContext context, ClientCall call, List<NodeId> witnesses, int r)
{
    private readonly List<NodeId> _late = [];
    private int _awaited = r - 1;
    private bool _isConfirmed = true;

    private PageAsks Asks => call.Request is ListRequest ? context.Listings : context.Pages;

    public static void Start(RequestContext context, ClientCall call)
    {
        if (KeyOf(call.Request) is not { } key || !TryStart(context, call, key)) Compare(context, call, late: []);
    }

    /// <returns>A key in the page's bucket and partition. Null: the page spans buckets.</returns>
    private static StorageKey? KeyOf(ClientRequest request) => request switch
    {
        ListRequest { Bucket: "" } or ListRequest { SpansBuckets: true } => null,
        ListRequest list => new StorageKey(StorageKey.EncodedStart(list.Bucket, []), list.Place.Token),
        _ => request.Key,
    };

    private static bool TryStart(RequestContext context, ClientCall call, StorageKey key)
    {
        var request = call.Request;
        var rules = request.Quorum.Over(context.OptionsOf(key.Bucket).Quorum);
        if (Witnesses.Of(context.View, key, rules, context.Spares) is not { } witnesses) return false;
        var rows = context.RowWriterOf(rules with { R = rules.NodesPerRead }) with { IsSettled = request.Quorum.Settles };
        PageRead read = request is ListRequest list
            ? new ListRead(
                list.Id, rows, Listing.KeysOf(list, context.View.Ring) with { IsItemsOnly = list.Content == ListContent.Items },
                HasRecords: list.Content == ListContent.Records)
            : new ItemsRead((QueryRequest)request, rows);
        var page = new ProvenPage(context, call, witnesses, rules.NodesPerRead);
        context.Admission.BeginDelegation(call);
        page.Asks.Read(read, page.OnPage);
        return true;
    }

    /// <param name="late">The replicas that have just let an ask for this page time out.</param>
    private static void Compare(RequestContext context, ClientCall call, List<NodeId> late)
    {
        if (call.Request is not ListRequest list) Query.Start(context, call, late);
        else context.Delegate(call, Listing.StartAsync(context, list, late), reply => reply!, mayDefer: true);
    }

    private void OnPage(OwnPage? own)
    {
        if (own is null) _late.Add(context.View.Self);
        if (own is not OwnPage.Claimed page) Compare();
        else if (_awaited == 0) Reply(page.Reply);
        else foreach (var witness in witnesses.Take(_awaited)) Ask(witness, page);
    }

    private void Ask(NodeId witness, OwnPage.Claimed page) => Asks.Confirm(witness, page.Claim, verdict =>
    {
        if (verdict is null) _late.Add(witness);
        if (verdict is null or ProofVerdict.Abstains) context.Spares.Avoid(witness, context.Now);
        _isConfirmed &= verdict == ProofVerdict.Equal;
        if (--_awaited > 0) return;
        if (_isConfirmed) Reply(page.Reply);
        else Compare();
    });

    private void Reply(ClientReply page)
    {
        context.Admission.EndDelegation(call);
        if (call.Request is QueryRequest query)
        {
            context.Node.Meter.Answered(query, new Outcome.Found(VersionSet.Empty, r), context.Now - call.ArrivedAt);
            context.AddToTop(query.Key.WithSortKey([]), Replies.SizeOf(page), recordBytes: 0, siblings: 0);
        }
        context.Replies.Add(call, page);
    }

    private void Compare()
    {
        context.Admission.EndDelegation(call);
        try
        {
            Compare(context, call, _late);
        }
        catch (BadQuorumException e)
        {
            // The bucket has changed meanwhile.
            context.Admission.Reject(call, e);
        }
    }
}
