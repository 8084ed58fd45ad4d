using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Encodes <see cref="ClientBatch"/>. Optional parts have their own kinds, so plain requests keep their format.</summary>
internal static class RequestCodec
{
    // This N asks for majorities.
    private const int MajorityN = 100;

    // Beside MajorityN, asks for a settled read.
    private const int SettlingR = 1;

    private const byte Get = 1, Put = 2, Delete = 3, PutOnTerms = 4, Traced = 6, GetContext = 7;
    private const byte List = 9, ListAll = 10, Query = 11, GetQueried = 12;

    // For linearizable buckets.
    private const byte GetForwarded = 13;

    // A prefix, after that of a trace.
    private const byte RequiresLinearizable = 14;

    // From feature level 0.16.0.
    private const byte GetPage = 15, PutPage = 16;

    // A flag in the size of a query. A node of 0.15.0 takes it for the largest size.
    private const int CountFlag = 1 << 30;

    // Likewise, the bits from here on in the size of a listing hold its ListContent.
    private const int ContentShift = 29;

    // A flag in the kind, which is always set. The two bits below it hold StaleReads.
    private const byte WantsCodes = 0x80;
    private const int StaleShift = 5, KindMask = (1 << StaleShift) - 1;

    // Keep-expiry travels in the TTL field: this value, plus 1 + TTL if there is one.
    private const long KeepExpiry = 1L << 62;

    // Likewise in the TTL field: content headers precede the context, inside its length.
    private const long HasContent = 1L << 61;

    // Likewise in the TTL field.
    private const long ExtendExpiry = 1L << 60, RemovesData = 1L << 59;
    private const long TtlFlags = KeepExpiry | HasContent | ExtendExpiry | RemovesData;

    private static readonly PutTerms NoTerms = new();

    [Flags]
    private enum Terms : byte
    {
        None = 0,
        IsDelete = 1,
        HasTtl = 2,
        HasOperation = 4,
        IsAgain = 8,
        All = 15,
    }

    public static void Write(ByteWriter to, ClientBatch batch)
    {
        to.Count(batch.Requests.Length);
        foreach (var request in batch.Requests) WriteRequest(to, request);
    }

    public static ClientBatch ReadBatch(ref ByteReader from)
    {
        var requests = Arrays.New(from.ListLength(8), out Span<ClientRequest> places);
        foreach (ref var place in places) place = ReadRequest(ref from);
        return new ClientBatch(requests);
    }

    private static void WriteRequest(ByteWriter to, ClientRequest request)
    {
        if (request.Trace is { } trace)
        {
            to.Byte(Traced);
            trace.Write(to);
        }
        if (request.RequiresLinearizable) to.Byte(RequiresLinearizable);
        var flags = WantsCodes | ((int)request.Stale << StaleShift);
        if (request is GetPageRequest gets)
        {
            to.Byte((byte)(flags | GetPage));
            to.Count(gets.Id);
            PageCodec.Write(to, gets);
            return;
        }
        if (request is PutPageRequest puts)
        {
            to.Byte((byte)(flags | PutPage));
            to.Count(puts.Id);
            PageCodec.Write(to, puts);
            return;
        }
        if (request is ListRequest list)
        {
            to.Byte((byte)(flags | (list.SpansBuckets ? ListAll : List)));
            to.Count(list.Id);
            Write(to, list.Place);
            to.Text(list.Bucket);
            to.Bytes(list.Prefix.Span);
            to.Count(list.Max | ((int)list.Content << ContentShift));
            Write(to, list.Quorum);
            to.Count(list.TimeoutMs);
            return;
        }
        var kind = request switch
        {
            PutRequest { Terms: not null } or PutRequest { Content: not null } => PutOnTerms,
            PutRequest { IsDelete: true } => Delete,
            PutRequest => Put,
            GetRequest { IsForwarded: true } => GetForwarded,
            GetRequest { IsContextOnly: true } => GetContext,
            GetRequest { IsQueried: true } => GetQueried,
            QueryRequest => Query,
            _ => Get,
        };
        to.Byte((byte)(flags | kind));
        to.Count(request.Id);
        to.Key(request.Key);
        to.Count(request.TimeoutMs);
        // A forwarded get has a kind of its own, and no query is forwarded, so they use this byte for other flags.
        to.Bool(request is GetRequest get ? get.WantsMetadata : request is QueryRequest { WantsTally: true } or { IsForwarded: true });
        Write(to, request.Quorum);
        if (request is QueryRequest query)
        {
            ItemsCodec.Write(to, query.Range);
            to.Count(query.Max | (query.IsCount ? CountFlag : 0));
        }
        if (request is not PutRequest put) return;
        to.Fixed64(put.WriteId);
        to.Bytes(ContextField(put));
        if (put is not { Terms: null, Content: null }) Write(to, put, put.Terms ?? NoTerms);
        if (!put.IsDelete && put.Terms?.Operation is null) to.Bytes(put.Value.Span);
    }

    private static ReadOnlySpan<byte> ContextField(PutRequest put)
    {
        if (put.Content is null) return put.Context.Span;
        var field = new ByteWriter(put.Content.Bytes + put.Context.Length);
        ContentHeaders.Write(field, put.Content);
        field.Append(put.Context.Span);
        return field.Written;
    }

    private static PutRequest SplitContextField(PutRequest put)
    {
        var field = new ByteReader(put.Context);
        return put with
        {
            Content = ContentHeaders.Read(ref field),
            Context = put.Context[^field.Left..],
            Terms = put.Terms == NoTerms ? null : put.Terms,
        };
    }

    private static void Write(ByteWriter to, PutRequest put, PutTerms terms)
    {
        var expiry = terms.Expiry switch { ExpiryRule.Keep => KeepExpiry, ExpiryRule.Extend => ExtendExpiry, _ => 0 };
        var flags = expiry | (put.Content is null ? 0 : HasContent) | (terms.RemovesData ? RemovesData : 0);
        var ttlField = flags != 0 ? flags + (terms.TtlMs + 1 ?? 0) : terms.TtlMs;
        to.Byte((byte)(
            (put.IsDelete ? Terms.IsDelete : Terms.None) | (ttlField is null ? Terms.None : Terms.HasTtl)
            | (terms.Operation is null ? Terms.None : Terms.HasOperation) | (terms.IsAgain ? Terms.IsAgain : Terms.None)));
        to.Byte((byte)terms.Condition);
        if (ttlField is { } ttl) to.Count(ttl);
        if (terms.Operation is { } operation) DataCodec.Write(to, operation);
    }

    private static ClientRequest ReadRequest(ref ByteReader from)
    {
        var kind = from.Byte();
        if (kind != Traced) return ReadUntraced(ref from, kind);
        var trace = TraceParent.Read(ref from);
        return ReadUntraced(ref from, from.Byte()) with { Trace = trace };
    }

    private static ClientRequest ReadUntraced(ref ByteReader from, byte kind) => kind == RequiresLinearizable
        ? ReadRequest(ref from, from.Byte()) with { RequiresLinearizable = true }
        : ReadRequest(ref from, kind);

    private static ClientRequest ReadRequest(ref ByteReader from, byte flagged)
    {
        var (kind, stale) = (flagged & KindMask, (StaleReads)((flagged & ~WantsCodes) >> StaleShift));
        if (kind is not ((>= Get and <= PutOnTerms) or GetContext or (>= List and <= GetForwarded) or GetPage or PutPage)
            || stale > (kind is Get or List or Query or GetQueried ? StaleReads.Allowed : StaleReads.Never))
            throw new MalformedBytesException($"unknown request kind {flagged}");
        var id = from.Count();
        if (kind == GetPage) return PageCodec.ReadGets(ref from, id);
        if (kind == PutPage) return PageCodec.ReadPuts(ref from, id);
        if (kind is List or ListAll) return ReadListing(ref from, id) with { SpansBuckets = kind is ListAll, Stale = stale };
        var key = kind == Query ? ItemsCodec.ReadItem(ref from) : from.Key();
        var timeout = from.Int();
        var forwarded = from.Bool();
        var quorum = ReadQuorum(ref from);
        if (kind == Query)
        {
            var (range, max) = (ItemsCodec.ReadRange(ref from), from.Int());
            return new QueryRequest(id, key, range, max & ~CountFlag, quorum, timeout)
            { Stale = stale, WantsTally = forwarded, IsCount = (max & CountFlag) != 0 };
        }
        if (kind is Get or GetContext or GetQueried or GetForwarded)
            return new GetRequest(id, key, quorum, timeout, IsForwarded: kind == GetForwarded)
            {
                WantsMetadata = forwarded,
                IsContextOnly = kind == GetContext,
                IsQueried = kind == GetQueried,
                Stale = stale,
            };
        var writeId = from.Fixed64();
        var context = from.Bytes();
        var (isDelete, hasContent) = (kind == Delete, false);
        var terms = kind == PutOnTerms ? ReadTerms(ref from, out isDelete, out hasContent) : null;
        var value = isDelete || terms?.Operation is not null ? default : from.KeptBytes();
        var put = new PutRequest(id, key, context, value, isDelete, writeId, quorum, timeout, forwarded, terms);
        return hasContent ? SplitContextField(put) : put;
    }

    private static ListRequest ReadListing(ref ByteReader from, long id)
    {
        var list = new ListRequest(
            id, ReadPlace(ref from), from.Text(), from.Bytes(), from.Int(), ReadQuorum(ref from), from.Int());
        var content = (ListContent)(list.Max >> ContentShift);
        if (content > ListContent.Records) throw new MalformedBytesException("a listing of unknown content");
        return list with { Max = list.Max & ((1 << ContentShift) - 1), Content = content };
    }

    private static PutTerms ReadTerms(ref ByteReader from, out bool isDelete, out bool hasContent)
    {
        var terms = (Terms)from.Byte();
        if (terms > Terms.All) throw new MalformedBytesException($"unknown terms {(byte)terms}");
        isDelete = terms.HasFlag(Terms.IsDelete);
        var condition = from.Byte() is var asked && asked <= (byte)PutCondition.IfContext
            ? (PutCondition)asked : throw new MalformedBytesException($"unknown condition {asked}");
        long? ttl = terms.HasFlag(Terms.HasTtl) ? from.Count() : null;
        var flags = (ttl ?? 0) & TtlFlags;
        hasContent = (flags & HasContent) != 0;
        return new PutTerms(
            condition,
            flags == 0 ? ttl : ttl == flags ? null : ttl - flags - 1,
            terms.HasFlag(Terms.HasOperation) ? DataCodec.ReadOperation(ref from) : null,
            terms.HasFlag(Terms.IsAgain))
        {
            Expiry = (flags & KeepExpiry) != 0 ? ExpiryRule.Keep : (flags & ExtendExpiry) != 0 ? ExpiryRule.Extend : ExpiryRule.Set,
            RemovesData = (flags & RemovesData) != 0,
        };
    }

    // One byte for the common request that overrides nothing.
    public static void Write(ByteWriter to, QuorumOverrides asked)
    {
        to.Bool(!asked.IsNone);
        if (asked.IsNone) return;
        to.MaybeCount(asked.IsMajority ? MajorityN : asked.N);
        to.MaybeCount(!asked.IsMajority ? asked.R : asked.Settles ? SettlingR : null);
        to.MaybeCount(asked.W);
        to.MaybeCount(asked.PR);
        to.MaybeCount(asked.PW);
        to.MaybeCount(asked.DW);
    }

    public static QuorumOverrides ReadQuorum(ref ByteReader from)
    {
        if (!from.Bool()) return QuorumOverrides.None;
        var asked = new QuorumOverrides(
            N: from.MaybeCount(), R: from.MaybeCount(), W: from.MaybeCount(),
            PR: from.MaybeCount(), PW: from.MaybeCount(), DW: from.MaybeCount());
        if (asked.N != MajorityN) return asked;
        return asked with { N = null, R = null, IsMajority = true, Settles = asked.R == SettlingR };
    }

    public static void Write(ByteWriter to, ListPlace place)
    {
        to.Fixed64(place.From.Value);
        to.MaybeKey(place.After);
    }

    public static ListPlace ReadPlace(ref ByteReader from) => new(new Token(from.Fixed64()), from.MaybeKey());
}
