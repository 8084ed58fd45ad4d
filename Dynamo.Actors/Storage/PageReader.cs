using Dynamo.Actors.Membership;
using Dynamo.Core.Listing;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>
/// Reads a coordinator's own pages, and checks the pages of other coordinators. It only refuses a page that it cannot
/// read: the comparison that follows meets the same failure, and reports it.
/// </summary>
/// <param name="mayWait">False: a read gives null in place of waiting for the disk.</param>
internal sealed class PageReader(IStorageEngine engine, ExpiryClock clock, bool mayWait)
{
    // The stored bytes at which a page of named keys ends.
    private const int MaxKeysPageBytes = 512 << 10;

    // A row's numbers and lengths, and the seal of its context.
    private const int RowOverhead = 24;

    private readonly byte[] _content = new byte[PlainRecord.MaxContentBytes];

    private ByteWriter Rows => field ??= new();

    public static BegunPages Begin(StoreRequest batch) => batch is PageBatch reads
        ? new BegunPages.Reads(reads, new OwnPage?[reads.Reads.Length])
        : new BegunPages.Proofs((ProofBatch)batch, new ProofVerdict?[((ProofBatch)batch).Claims.Length]);

    public static object Refusal(StoreRequest batch) => batch is PageBatch reads
        ? new OwnPages([.. reads.Reads.Select(_ => OwnPage.Refused)])
        : new ProofVerdicts([.. ((ProofBatch)batch).Claims.Select(_ => ProofVerdict.Abstains)]);

    /// <returns>The response. Null: a reader must continue.</returns>
    public object? Continue(BegunPages begun)
    {
        if (begun is BegunPages.Reads(var batch, var pages))
        {
            for (var i = 0; i < pages.Length; i++) pages[i] ??= Read(batch.Reads[i]);
            return pages.Contains(null) ? null : new OwnPages([.. pages!]);
        }
        var (proofs, verdicts) = (BegunPages.Proofs)begun;
        for (var i = 0; i < verdicts.Length; i++) verdicts[i] ??= Check(proofs.Claims[i]);
        return verdicts.Contains(null) ? null : new ProofVerdicts([.. verdicts.Select(verdict => verdict!.Value)]);
    }

    private OwnPage? Read(PageRead read)
    {
        var before = engine.Gaps;
        try
        {
            Rows.Clear();
            var page = read switch
            {
                ItemsRead items => ReadItems(items),
                KeysRead keys => ReadKeys(keys),
                ListRead list => mayWait ? ReadListing(list) : null,
            };
            if (page is null) return null;
            if (read is not ListRead) engine.NoteReads(read.Size);
            return Counts(before, read) && Counts(engine.Gaps, read) ? page : OwnPage.Refused;
        }
        catch (StoreException)
        {
            return OwnPage.Refused;
        }
    }

    // The same page as that of an ItemScan, without its dead items.
    private OwnPage? ReadItems(ItemsRead read)
    {
        var (request, room) = (read.Request, new ByteBudget(ItemMerge.MaxBytes, PageMerge.MaxKeys));
        var (proof, examined, live) = (default(PageProof), 0, 0);
        StorageKey? last = null;
        // One more name tells whether the page is the last. Only a run of dead items needs a second read of names.
        for (var count = read.Size + 1; ; count = Math.Min(4 * count, PageMerge.MaxKeys + 1))
        {
            var rest = last is { } key ? request.Range.Past(key.SortKey) : request.Range;
            if (NamesOf(request.Key, rest, count) is not { } names) return null;
            foreach (var item in Preloading(names, isDigestOnly: request.OmitsItems && CountsByDigests(names)))
            {
                if (live == read.Size) return PageTo(last);
                ulong digest;
                bool isLive;
                if (request.OmitsItems)
                {
                    if (StateOf(item, read.Rows.NowMs) is not { } state) return null;
                    if (!room.TryTake(0)) return PageTo(last);
                    (digest, isLive) = state;
                }
                else
                {
                    if (!TryRead(item, out var stored)) return null;
                    if (!room.TryTake(RowOverhead + item.Encoded.Length + stored.Bytes.Length)) return PageTo(last);
                    (digest, isLive) = (stored.Digest, stored.Digest != 0 && WriteItem(item, stored, read.Rows));
                }
                proof = proof.With(digest, isLive);
                live += isLive ? 1 : 0;
                examined++;
                last = item;
            }
            if (names.Count < count) return PageTo(null);
        }

        OwnPage PageTo(StorageKey? end)
        {
            var scannedTo = end is { } item ? item.SortKey : [];
            var reply = ReplyCodec.EncodeQueried(
                request.Id, request.TallyOf(examined, live), request.OmitsItems ? 0 : live, Rows.Written, scannedTo, read.Rows.Answered);
            var range = end is null ? request.Range : request.Range.UpTo(scannedTo);
            return new OwnPage.Claimed(reply, new ItemsClaim(request.Key, range, examined, proof));
        }
    }

    /// <returns>False: the item is dead, and nothing was written.</returns>
    private bool WriteItem(StorageKey item, EncodedRecord stored, RowWriter writer)
    {
        var start = Rows.Length;
        Rows.Bytes(item.SortKey);
        var isLive = writer.Write(Rows, item, stored, _content).IsLive;
        if (!isLive) Rows.Truncate(start);
        return isLive;
    }

    private OwnPage? ReadKeys(KeysRead read)
    {
        var room = new ByteBudget(MaxKeysPageBytes);
        var rows = new List<(ulong, WrittenRow)>(read.Keys.Length);
        engine.Prefetch([.. read.Keys.OfType<StorageKey>()], isDigestOnly: false);
        var keys = mayWait && engine.HasSlowReads
            ? engine.Preloading(read.Keys, key => key is { } known ? new KeyRead(new RecordKey(known)) : null)
            : read.Keys;
        foreach (var wanted in keys)
        {
            if (wanted is not { } key)
            {
                RowWriter.WriteEmpty(Rows);
                rows.Add(default);
                continue;
            }
            if (!TryRead(key, out var stored)) return null;
            if (!room.TryTake(RowOverhead + stored.Bytes.Length)) break;
            rows.Add((stored.Digest, read.Rows.Write(Rows, key, stored, _content)));
        }
        return new OwnPage.Keys(ReplyCodec.EncodeGotPage(read.RequestId, rows.Count, Rows.Written), rows);
    }

    private OwnPage.Claimed ReadListing(ListRead read)
    {
        var own = KeyScan.Answer(read.Keys, engine, read.Rows.NowMs).Page;
        var page = PageMerge.Of([own], read.Size);
        var (proof, names) = PageProof.Of(own, page.ScannedTo, judgesLiveness: true)!.Value;
        var covered = read.Keys with { Last = page.ScannedTo?.Token ?? read.Keys.Last, Max = names + 1 };
        var claim = new KeysClaim(covered, page.ScannedTo, names, proof);
        var next = ListPlace.Past(page, read.Keys.First, read.Keys.Last);
        ListedKey[] live = [.. own.Keys.Where(listed => listed.IsLive).Take(page.Keys.Length)];
        if (!read.HasRecords) return new(new ListReply(read.RequestId, [.. live.Select(listed => listed.Key)], next), claim);
        WriteRecords(live, read.Rows);
        return new(ReplyCodec.EncodeListed(read.RequestId, live.Length, Rows.Written, next), claim);
    }

    // The proof covers the listed digest, so a record that has changed since is left to a get.
    private void WriteRecords(ListedKey[] keys, RowWriter writer)
    {
        var room = new ByteBudget(MaxKeysPageBytes);
        var isFull = false;
        engine.NoteReads(keys.Length);
        foreach (var (index, key) in Preloading([.. keys.Select(listed => listed.Key)], isDigestOnly: false).Index())
        {
            Rows.PlacedKey(key);
            var stored = isFull ? default : engine.ReadEncoded(key);
            isFull = isFull || !room.TryTake(RowOverhead + stored.Bytes.Length);
            if (isFull || stored.Digest != keys[index].Digest) RowWriter.WriteEmpty(Rows);
            else writer.Write(Rows, key, stored, _content);
        }
    }

    private ProofVerdict? Check(PageClaim claim)
    {
        var before = engine.Gaps;
        try
        {
            var (isEqual, tokens) = claim switch
            {
                ItemsClaim items => (IsEqual(items), items.Item.CollectionTokens),
                KeysClaim keys => (IsEqual(keys), (keys.Keys.First, keys.Keys.Last)),
            };
            if (isEqual is null) return null;
            if (!Counts(before, tokens) || !Counts(engine.Gaps, tokens)) return ProofVerdict.Abstains;
            return isEqual.Value ? ProofVerdict.Equal : ProofVerdict.Differs;
        }
        catch (StoreException)
        {
            return ProofVerdict.Abstains;
        }
    }

    private bool? IsEqual(ItemsClaim claim)
    {
        if (NamesOf(claim.Item, claim.Range, claim.Names + 1) is not { } names) return null;
        if (ProofOf(names, claim.Proof.HasDead) is not { } proof) return null;
        engine.NoteReads(names.Count);
        return names.Count <= claim.Names && proof == claim.Proof;
    }

    private bool? IsEqual(KeysClaim claim)
    {
        if (!mayWait) return null;
        var own = KeyScan.Answer(claim.Keys, engine, clock.NowMs).Page;
        return PageProof.Of(own, claim.UpTo, claim.Proof.HasDead) == (claim.Proof, claim.Names);
    }

    private PageProof? ProofOf(IReadOnlyList<StorageKey> names, bool judgesLiveness)
    {
        var (proof, nowMs) = (default(PageProof), clock.NowMs);
        foreach (var item in Preloading(names, isDigestOnly: true))
        {
            if (judgesLiveness)
            {
                if (StateOf(item, nowMs) is not var (digest, isLive)) return null;
                proof = proof.With(digest, isLive);
            }
            else
            {
                var key = new RecordKey(item);
                if ((mayWait ? engine.Digest(key) : engine.FindDigest(key)) is not { } digest) return null;
                proof = proof.With(digest, isLive: true);
            }
        }
        return proof;
    }

    // If the first item expires, the others probably do too, and only their records say when.
    private bool CountsByDigests(IReadOnlyList<StorageKey> items) =>
        engine.HasSlowReads || (items is [var first, ..] && engine.FindLastingDigest(first) is not null);

    // It reads no value from the disk.
    private (ulong Digest, bool IsLive)? StateOf(StorageKey item, long nowMs)
    {
        if (engine.FindLastingDigest(item) is { } lasting) return (lasting, true);
        if (engine.TryFindEncoded(item, out var cached)) return (cached.Digest, RowWriter.IsLive(cached, nowMs, _content));
        if (!mayWait) return null;
        var summary = engine.Summary(item);
        return (summary.Digest, summary.IsLive(nowMs));
    }

    private IReadOnlyList<StorageKey>? NamesOf(StorageKey item, SortRange range, int max) =>
        mayWait ? engine.ListItems(item, range, max) : engine.FindItems(item, range, max);

    private IEnumerable<StorageKey> Preloading(IReadOnlyList<StorageKey> items, bool isDigestOnly)
    {
        if (mayWait && engine.HasSlowReads) return engine.Preloading(items, item => new(new RecordKey(item), isDigestOnly));
        engine.Prefetch(items, isDigestOnly);
        return items;
    }

    private bool TryRead(StorageKey key, out EncodedRecord stored)
    {
        if (!mayWait) return engine.TryFindEncoded(key, out stored);
        stored = engine.ReadEncoded(key);
        return true;
    }

    private static bool Counts(StoreGaps gaps, PageRead read) => gaps.IsEmpty || read switch
    {
        ItemsRead items => Counts(gaps, items.Request.Key.CollectionTokens),
        KeysRead named => named.Keys.All(key => key is null || Completeness.Counts(gaps, key.Value.Token)),
        ListRead list => Counts(gaps, (list.Keys.First, list.Keys.Last)),
    };

    private static bool Counts(StoreGaps gaps, (Token First, Token Last) tokens) =>
        Completeness.Counts(gaps, tokens.First, tokens.Last);
}
