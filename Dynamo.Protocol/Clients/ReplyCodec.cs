using System.Collections.Immutable;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Listing;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Encodes <see cref="ClientReplies"/>. Optional parts have their own kinds, which only clients that ask for them get.</summary>
internal static class ReplyCodec
{
    private const byte Got = 1, Done = 2, GotPart = 4, GotData = 5, DoneOnTerms = 6, Listed = 8;
    private const byte FailedWithCode = 10, Queried = 12, GotPage = 14, DonePage = 15;

    // Prefix of a get's reply.
    private const byte WithMetadata = 9;

    // Prefix of the reply to a get, listing or query, before any other prefix.
    private const byte MayBeStale = 11;

    // Prefix of a get's reply, before its metadata.
    private const byte Settled = 13;

    // A query's reply that begins with its tally.
    private const byte Tallied = 16;

    // A listing's reply in which each key has its token and a row.
    private const byte ListedRows = 17;

    // All numbers and lengths around the rows of a page.
    private const int MaxFrameBytes = 56;

    public static void Write(ByteWriter to, ClientReplies replies)
    {
        to.Fixed64(replies.StateHash);
        to.Count(replies.Replies.Length);
        foreach (var reply in replies.Replies) WriteReply(to, reply);
    }

    public static ClientReplies ReadReplies(ref ByteReader from)
    {
        var hash = from.Fixed64();
        var replies = Arrays.New(from.ListLength(3), out Span<ClientReply> places);
        var receipts = default(ReceiptReader);
        foreach (ref var place in places)
        {
            var isStale = from.TrySkip([MayBeStale]);
            place = ReadReply(ref from, ref receipts);
            if (isStale) place = place with { MayBeStale = true };
        }
        return new ClientReplies(replies, hash);
    }

    public static void WriteReply(ByteWriter to, ClientReply reply)
    {
        if (reply.MayBeStale) to.Byte(MayBeStale);
        switch (reply)
        {
            case GetReply got:
                if (got.IsSettled) to.Byte(Settled);
                if (got.Metadata is { } metadata) Write(to, metadata);
                var kind = !got.Data.IsEmpty ? GotData : got.HasMore ? GotPart : Got;
                BeginGot(to, kind, got.Id, got.Answered, got.Context.Span, got.Values.Length);
                foreach (var value in got.Values) to.Value(value);
                if (got.Data.IsEmpty) break;
                to.Bool(got.HasMore);
                to.Count(got.Data.Length);
                foreach (var data in got.Data) DataCodec.Write(to, data);
                break;
            case PutReply done:
                to.Byte(done is { Counter: null, Check: null } ? Done : DoneOnTerms);
                to.Count(done.Id);
                to.Count(done.W);
                to.Bytes(done.Context.Span);
                WriteReceipt(to, done.Took);
                if (done is { Counter: null, Check: null }) break;
                to.Bool(done.Counter is not null);
                if (done.Counter is { } counter) to.Signed(counter);
                to.Bool(done.Check is not null);
                if (done.Check is { } check) WriteCheck(to, check);
                break;
            case ListReply { Gots.IsEmpty: true } listed:
                BeginListed(to, Listed, listed.Id, listed.Keys.Length);
                foreach (var key in listed.Keys) to.Key(key);
                EndListed(to, listed.Next);
                break;
            case ListReply listed:
                BeginListed(to, ListedRows, listed.Id, listed.Keys.Length);
                foreach (var (key, row) in listed.Keys.Zip(listed.Gots))
                {
                    to.PlacedKey(key);
                    to.Nullable(row, WriteReply);
                }
                EndListed(to, listed.Next);
                break;
            case QueryReply page:
                BeginQueried(to, page.Id, page.Tally, page.Items.Length);
                foreach (var item in page.Items)
                {
                    to.Bytes(item.SortKey.Span);
                    to.Nullable(item.Got, WriteReply);
                }
                EndQueried(to, page.ScannedTo.Span, page.R);
                break;
            case GetPageReply page:
                BeginGotPage(to, page.Id, page.Gots.Length);
                foreach (var row in page.Gots) to.Nullable(row, WriteReply);
                break;
            case PutPageReply page:
                to.Byte(DonePage);
                to.Count(page.Id);
                to.List(page.AreStored, to.Bool);
                break;
            case EncodedReply encoded: to.Append(encoded.Bytes.Span); break;
            case RequestFailed failed: Write(to, failed); break;
        }
    }

    /// <summary>A <see cref="QueryReply"/> whose items are encoded already: each is a sort key and a row.</summary>
    public static EncodedReply EncodeQueried(
        long id, PageTally? tally, int count, ReadOnlySpan<byte> items, ReadOnlySpan<byte> scannedTo, int r)
    {
        var to = new ByteWriter(MaxFrameBytes + items.Length + scannedTo.Length);
        BeginQueried(to, id, tally, count);
        to.Append(items);
        EndQueried(to, scannedTo, r);
        return new(id, to.WrittenMemory);
    }

    /// <summary>A <see cref="GetPageReply"/> whose rows are encoded already.</summary>
    public static EncodedReply EncodeGotPage(long id, int count, ReadOnlySpan<byte> rows)
    {
        var to = new ByteWriter(MaxFrameBytes + rows.Length);
        BeginGotPage(to, id, count);
        to.Append(rows);
        return new(id, to.WrittenMemory);
    }

    /// <summary>A <see cref="ListReply"/> whose records are encoded already: each is a placed key and a row.</summary>
    public static EncodedReply EncodeListed(long id, int count, ReadOnlySpan<byte> records, ListPlace? next)
    {
        var to = new ByteWriter(MaxFrameBytes + records.Length + (next?.After?.Encoded.Length ?? 0));
        BeginListed(to, ListedRows, id, count);
        to.Append(records);
        EndListed(to, next);
        return new(id, to.WrittenMemory);
    }

    /// <summary>For a reply that has not crossed the network.</summary>
    public static ClientReply Decode(EncodedReply encoded)
    {
        var from = new ByteReader(encoded.Bytes);
        var receipts = default(ReceiptReader);
        return ReadReply(ref from, ref receipts);
    }

    /// <summary>Writes the same bytes as <see cref="WriteReply"/> does for the <see cref="GetReply"/> of a live record.</summary>
    public static void WriteGot(ByteWriter to, in PlainRecord record, ReadOnlySpan<byte> context, RowWriter format)
    {
        if (!format.IsContextOnly)
        {
            if (format.IsSettled) to.Byte(Settled);
            WriteMetadata(to, record, format.NowMs);
        }
        BeginGot(to, Got, id: 0, format.Answered, context, values: format.IsContextOnly ? 0 : 1);
        if (!format.IsContextOnly) to.Bytes(record.Value);
    }

    private static void BeginGot(ByteWriter to, byte kind, long id, int answered, ReadOnlySpan<byte> context, int values)
    {
        to.Byte(kind);
        to.Count(id);
        to.Count(answered);
        to.Bytes(context);
        to.Count(values);
    }

    private static void WriteMetadata(ByteWriter to, in PlainRecord record, long nowMs)
    {
        if (record is { Content.IsEmpty: true, ExpiresMs: 0 })
        {
            Write(to, ReadMetadata.None);
            return;
        }
        BeginMetadata(to, dataTtlMs: 0, values: 1);
        if (record.Content.IsEmpty) ContentHeaders.Write(to, null);
        else to.Append(record.Content);
        to.Count(record.ExpiresMs == 0 ? 0 : record.ExpiresMs - nowMs);
    }

    private static void BeginMetadata(ByteWriter to, long dataTtlMs, int values)
    {
        to.Byte(WithMetadata);
        to.Count(dataTtlMs);
        to.Count(values);
    }

    private static void BeginQueried(ByteWriter to, long id, PageTally? tally, int items)
    {
        to.Byte(tally is null ? Queried : Tallied);
        to.Count(id);
        if (tally is var (examined, counted))
        {
            to.Count(examined);
            to.Count(counted);
        }
        to.Count(items);
    }

    private static void EndQueried(ByteWriter to, ReadOnlySpan<byte> scannedTo, int r)
    {
        to.Bytes(scannedTo);
        to.Count(r);
    }

    private static void BeginListed(ByteWriter to, byte kind, long id, int keys)
    {
        to.Byte(kind);
        to.Count(id);
        to.Count(keys);
    }

    private static void EndListed(ByteWriter to, ListPlace? next)
    {
        to.Bool(next is not null);
        if (next is { } place) RequestCodec.Write(to, place);
    }

    private static ListReply ReadListed(ref ByteReader from, long id, bool hasRows)
    {
        var keys = Arrays.New(from.ListLength(3), out Span<StorageKey> keyPlaces);
        var rows = Arrays.New(hasRows ? keys.Length : 0, out Span<GetReply?> rowPlaces);
        for (var i = 0; i < keys.Length; i++)
        {
            keyPlaces[i] = hasRows ? from.PlacedKey() : from.Key();
            if (hasRows) rowPlaces[i] = from.Nullable(ReadGot);
        }
        return new(id, keys, from.Bool() ? RequestCodec.ReadPlace(ref from) : null) { Gots = rows };
    }

    private static void BeginGotPage(ByteWriter to, long id, int rows)
    {
        to.Byte(GotPage);
        to.Count(id);
        to.Count(rows);
    }

    private static ClientReply ReadReply(ref ByteReader from, ref ReceiptReader receipts)
    {
        if (from.Rest is [Settled, ..]) return ReadGot(ref from);
        var kind = from.Byte();
        var metadata = kind == WithMetadata ? ReadMetadataOf(ref from) : null;
        if (metadata is not null) kind = from.Byte();
        var id = from.Count();
        switch (kind)
        {
            case Got or GotPart or GotData: return ReadGot(ref from, kind, id, metadata);
            case Done or DoneOnTerms:
                var w = from.Int();
                var seen = from.Bytes();
                var done = new PutReply(id, seen, w, receipts.Read(ref from));
                return kind == Done ? done : done with { Counter = from.Bool() ? from.Signed() : null, Check = from.Bool() ? ReadCheck(ref from) : null };
            case Listed or ListedRows: return ReadListed(ref from, id, hasRows: kind == ListedRows);
            case Queried or Tallied:
                PageTally? tally = kind == Tallied ? new(from.Int(), from.Int()) : null;
                var items = from.List(2, static (ref item) => new QueriedItem(item.Bytes(), item.Nullable(ReadGot)));
                return new QueryReply(id, items, from.Bytes(), from.Int()) { Tally = tally };
            case GotPage: return new GetPageReply(id, from.List(1, static (ref row) => row.Nullable(ReadGot)));
            case DonePage: return new PutPageReply(id, from.List(1, static (ref item) => item.Bool()));
            case FailedWithCode: return ReadFailure(ref from, id);
            default:
                throw new MalformedBytesException($"unknown reply kind {kind}");
        }
    }

    private static GetReply ReadGot(ref ByteReader from, byte kind, long id, ReadMetadata? metadata)
    {
        var answered = from.Int();
        var context = from.Bytes();
        var values = Arrays.New(from.ListLength(), out Span<ReadOnlyMemory<byte>> places);
        foreach (ref var place in places) place = from.Bytes();
        var hasMore = kind == GotPart || (kind == GotData && from.Bool());
        var got = new GetReply(id, values, context, answered, hasMore) { Metadata = metadata };
        return kind == GotData ? got with { Data = ReadData(ref from) } : got;
    }

    /// <summary>Reads the reply of a get within another message.</summary>
    public static GetReply ReadGot(ref ByteReader from)
    {
        var isSettled = from.TrySkip([Settled]);
        var metadata = from.TrySkip([WithMetadata]) ? ReadMetadataOf(ref from) : null;
        var got = from.Byte() is (Got or GotPart or GotData) and var kind
            ? ReadGot(ref from, kind, from.Count(), metadata) : throw new MalformedBytesException("an item has no values");
        return isSettled ? got with { IsSettled = true } : got;
    }

    private static void Write(ByteWriter to, RequestFailed failed)
    {
        to.Byte(FailedWithCode);
        to.Count(failed.Id);
        to.Byte((byte)failed.Kind);
        to.Text(failed.Reason);
        to.Count(failed.Needed);
        to.Count(failed.Had);
        to.Bytes(failed.Context.Span);
        to.Bool(failed.IsBeforeWrite);
        to.Bool(failed.Violation is not null);
        if (failed.Violation is not { } bad) return;
        to.Text(bad.Field ?? "");
        to.Text(bad.Limit ?? "");
        to.Text(bad.Code);
    }

    private static RequestFailed ReadFailure(ref ByteReader from, long id)
    {
        var failed = new RequestFailed(id, ReadKind(ref from), from.Text(), from.Int(), from.Int());
        return failed with
        {
            Context = from.Bytes(),
            IsBeforeWrite = from.Bool(),
            Violation = from.Bool() ? new(failed.Reason, OrNull(from.Text()), OrNull(from.Text()), from.Text()) : null,
        };

        static string? OrNull(string text) => text.Length > 0 ? text : null;
    }

    private static void Write(ByteWriter to, ReadMetadata metadata)
    {
        BeginMetadata(to, metadata.DataTtlMs, metadata.Values.Length);
        foreach (var value in metadata.Values)
        {
            ContentHeaders.Write(to, value.Content);
            to.Count(value.TtlMs);
        }
    }

    private static ReadMetadata ReadMetadataOf(ref ByteReader from)
    {
        var (dataTtlMs, count) = (from.Count(), from.ListLength(3));
        if (dataTtlMs == 0 && count == 0) return ReadMetadata.None;
        var values = ImmutableArray.CreateBuilder<SiblingMetadata>(count);
        while (values.Count < count) values.Add(new SiblingMetadata(ContentHeaders.Read(ref from), from.Count()));
        return new ReadMetadata(values.MoveToImmutable(), dataTtlMs);
    }

    private static ImmutableArray<DataView> ReadData(ref ByteReader from)
    {
        var data = ImmutableArray.CreateBuilder<DataView>(from.ListLength(2));
        while (data.Count < data.Capacity) data.Add(DataCodec.ReadView(ref from));
        return data.MoveToImmutable();
    }

    private static void WriteCheck(ByteWriter to, ConditionCheck check)
    {
        to.Node(check.By);
        to.Bool(check.IsFirst);
        to.Count(check.Answered);
    }

    private static ConditionCheck ReadCheck(ref ByteReader from) => new(from.Node(), from.Bool(), from.Int());

    private static void WriteReceipt(ByteWriter to, ImmutableArray<ReceiptLine> lines)
    {
        to.Count(lines.Length);
        foreach (var line in lines)
        {
            to.Node(line.Node);
            to.MaybeNode(line.FallbackFor);
            to.Bool(line.Synced);
        }
    }

    /// <summary>Consecutive equal receipts share their lines.</summary>
    private ref struct ReceiptReader
    {
        private ReadOnlySpan<byte> _last;
        private ImmutableArray<ReceiptLine> _lines;

        public ImmutableArray<ReceiptLine> Read(ref ByteReader from)
        {
            if (!_last.IsEmpty && from.TrySkip(_last)) return _lines;
            var rest = from.Rest;
            var lines = ImmutableArray.CreateBuilder<ReceiptLine>(from.ListLength(3));
            while (lines.Count < lines.Capacity) lines.Add(new ReceiptLine(from.Node(), from.MaybeNode(), from.Bool()));
            _last = rest[..^from.Left];
            return _lines = lines.MoveToImmutable();
        }
    }

    private static FailureKind ReadKind(ref ByteReader from) =>
        from.Byte() is var kind && kind <= (byte)FailureKind.OperationFailed
            ? (FailureKind)kind : throw new MalformedBytesException($"unknown failure kind {kind}");
}
