using System.Collections.Immutable;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Encodes <see cref="ClientReplies"/>. Optional parts have their own kinds, which only clients that ask for them get.</summary>
internal static class ReplyCodec
{
    private const byte Got = 1, Done = 2, GotPart = 4, GotData = 5, DoneOnTerms = 6, Listed = 8;
    private const byte FailedWithCode = 10, Queried = 12;

    // Prefix of a get's reply.
    private const byte WithMetadata = 9;

    // Prefix of the reply to a get, listing or query, before any other prefix.
    private const byte MayBeStale = 11;

    // Prefix of a get's reply, before its metadata.
    private const byte Settled = 13;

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
                to.Byte(!got.Data.IsEmpty ? GotData : got.HasMore ? GotPart : Got);
                to.Count(got.Id);
                to.Count(got.Answered);
                to.Bytes(got.Context.Span);
                to.Count(got.Values.Length);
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
            case ListReply listed:
                to.Byte(Listed);
                to.Count(listed.Id);
                to.Count(listed.Keys.Length);
                foreach (var key in listed.Keys) to.Key(key);
                to.Bool(listed.Next is not null);
                if (listed.Next is { } next) RequestCodec.Write(to, next);
                break;
            case QueryReply page:
                to.Byte(Queried);
                to.Count(page.Id);
                to.List(page.Items, item =>
                {
                    to.Bytes(item.SortKey.Span);
                    to.Nullable(item.Got, WriteReply);
                });
                to.Bytes(page.ScannedTo.Span);
                to.Count(page.R);
                break;
            case RequestFailed failed: Write(to, failed); break;
        }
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
            case Listed:
                var keys = ImmutableArray.CreateBuilder<StorageKey>(from.ListLength(3));
                while (keys.Count < keys.Capacity) keys.Add(from.Key());
                return new ListReply(id, keys.MoveToImmutable(), from.Bool() ? RequestCodec.ReadPlace(ref from) : null);
            case Queried:
                var items = from.List(2, static (ref item) => new QueriedItem(item.Bytes(), item.Nullable(ReadGot)));
                return new QueryReply(id, items, from.Bytes(), from.Int());
            case FailedWithCode: return ReadFailure(ref from, id);
            default:
                throw new MalformedBytesException($"unknown reply kind {kind}");
        }
    }

    private static GetReply ReadGot(ref ByteReader from, byte kind, long id, ReadMetadata? metadata)
    {
        var answered = from.Int();
        var context = from.Bytes();
        var values = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>(from.ListLength());
        while (values.Count < values.Capacity) values.Add(from.Bytes());
        var hasMore = kind == GotPart || (kind == GotData && from.Bool());
        var got = new GetReply(id, values.MoveToImmutable(), context, answered, hasMore) { Metadata = metadata };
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
        to.Byte(WithMetadata);
        to.Count(metadata.DataTtlMs);
        to.Count(metadata.Values.Length);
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
