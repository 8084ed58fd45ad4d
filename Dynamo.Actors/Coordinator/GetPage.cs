using System.Collections.Immutable;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// The gets of many keys. The own store writes the reply, and R - 1 witnesses confirm each row by its digest. A key on
/// which they differ gets an empty row, and the client's get of that key merges and repairs the replicas.
/// </summary>
internal sealed class GetPage
{
    // From then on the spare witnesses are asked too.
    private static readonly TimeSpan SpareDelay = TimeSpan.FromMilliseconds(50);

    private readonly RequestContext _context;
    private readonly ClientCall _call;
    private readonly ImmutableArray<StorageKey> _keys;
    private readonly int _needed;

    // By key. Null: the key needs a get.
    private readonly List<NodeId>?[] _witnesses;

    // By key: the confirmations that it lacks. A key that is decided has 0.
    private readonly int[] _lacking;
    private OwnPage.Keys _page = null!;
    private TimeSpan _askedAt;
    private int _undecided;
    private bool _hasDispute;

    private GetPage(RequestContext context, ClientCall call, QuorumRules rules)
    {
        (_context, _call, _keys) = (context, call, ((GetPageRequest)call.Request).Keys);
        _needed = rules.NodesPerRead - 1;
        _lacking = new int[_keys.Length];
        _witnesses = new List<NodeId>?[_keys.Length];
        // Quorums that need not overlap rely on the read repair of gets.
        if (rules.R + rules.W <= rules.N) return;
        var ring = context.View.Ring;
        for (var i = 0; i < _keys.Length; i++)
        {
            var isSamePartition = i > 0 && ring.PartitionOf(_keys[i].Token) == ring.PartitionOf(_keys[i - 1].Token);
            _witnesses[i] = isSamePartition ? _witnesses[i - 1] : Witnesses.Of(context.View, _keys[i], rules, context.Spares);
        }
    }

    public static void Start(RequestContext context, ClientCall call)
    {
        var request = (GetPageRequest)call.Request;
        var rules = request.Quorum.Over(context.OptionsOf(request.Key.Bucket).Quorum);
        var page = new GetPage(context, call, rules);
        var keys = new StorageKey?[request.Keys.Length];
        for (var i = 0; i < keys.Length; i++) keys[i] = page._witnesses[i] is null ? null : request.Keys[i];
        var rows = context.RowWriterOf(rules) with { IsContextOnly = request.IsContextOnly };
        context.Admission.BeginDelegation(call);
        context.Pages.Read(new KeysRead(request.Id, rows, keys), page.OnPage);
    }

    /// <summary>Call at each sweep.</summary>
    public static void AskOverdueSpares(RequestContext context)
    {
        foreach (var page in context.PagesWithSpares.Where(page => context.Now - page._askedAt >= SpareDelay).ToArray())
        {
            context.PagesWithSpares.Remove(page);
            for (var i = 0; i < page._keys.Length; i++)
                if (page._lacking[i] > 0) page.Ask(i, page._needed..);
        }
    }

    private void OnPage(OwnPage? own)
    {
        if (own is not OwnPage.Keys page)
        {
            End(new GetPageReply(_call.Request.Id, []));
            return;
        }
        (_page, _askedAt) = (page, _context.Now);
        for (var i = 0; i < page.Rows.Count && _needed > 0; i++)
        {
            if (!page.Rows[i].Row.IsServed) continue;
            _lacking[i] = _needed;
            _undecided++;
        }
        if (_undecided == 0)
        {
            Reply();
            return;
        }
        _context.PagesWithSpares.Add(this);
        for (var i = 0; i < page.Rows.Count; i++)
            if (_lacking[i] > 0) Ask(i, .._needed);
    }

    private void Ask(int index, Range witnesses)
    {
        var nodes = _witnesses[index]!;
        var (start, count) = witnesses.GetOffsetAndLength(nodes.Count);
        for (var i = start; i < start + count; i++) Ask(index, nodes[i]);
    }

    private void Ask(int index, NodeId witness)
    {
        var item = new ReadItem(_keys[index], HintFor: null, DigestOnly: true);
        if (!_context.Replicas.TryRead(witness, item, OnDigest, isAwaited: true)) Take(index, isEqual: false);

        void OnDigest(ReadAnswer? answer, bool isLate, bool refusesWrites)
        {
            var counts = answer is { IsFailed: false } && !refusesWrites;
            if (!counts) _context.Spares.Avoid(witness, _context.Now);
            Take(index, counts && answer!.Value.Digest == _page.Rows[index].Digest);
        }
    }

    private void Take(int index, bool isEqual)
    {
        if (_lacking[index] == 0) return;
        _lacking[index] = isEqual ? _lacking[index] - 1 : 0;
        if (!isEqual) (_witnesses[index], _hasDispute) = (null, true);
        if (_lacking[index] == 0 && --_undecided == 0) Reply();
    }

    private void Reply()
    {
        _context.PagesWithSpares.Remove(this);
        var isContextOnly = ((GetPageRequest)_call.Request).IsContextOnly;
        for (var i = 0; i < _page.Rows.Count; i++)
        {
            if (_witnesses[i] is not null && _page.Rows[i].Row is { IsServed: true } row)
                _context.AddToTop(_keys[i], isContextOnly ? 0 : row.ValueBytes, row.ValueBytes, row.Siblings);
        }
        End(_hasDispute ? WithoutDisputed((GetPageReply)ReplyCodec.Decode(_page.Reply)) : _page.Reply);
    }

    private GetPageReply WithoutDisputed(GetPageReply page) =>
        page with { Gots = [.. page.Gots.Select((got, index) => _witnesses[index] is null ? null : got)] };

    private void End(ClientReply reply)
    {
        _context.Admission.EndDelegation(_call);
        _context.Node.Meter.Answered(_call.Request, new Outcome.Found(VersionSet.Empty, _needed + 1), _context.Now - _call.ArrivedAt);
        _context.Replies.Add(_call, reply);
    }
}
