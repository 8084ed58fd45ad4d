using System.IO.Hashing;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Core.Wire;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Stores each snapshot as a root item, and whatever does not fit there in parts.</summary>
internal sealed class Snapshots(IRecords records, int valueBytes)
{
    private Layout Layout => records.Layout;

    public static bool Selects(SnapshotSelectionCriteria criteria, SnapshotName name) =>
        criteria.MinSequenceNr <= name.SequenceNr && name.SequenceNr <= criteria.MaxSequenceNr
        && (criteria.MinTimestamp?.Ticks ?? 0) <= name.Ticks && name.Ticks <= criteria.MaxTimeStamp.Ticks;

    public async Task SaveAsync(string id, SnapshotName name, Payload payload, CancellationToken cancellation)
    {
        var whole = new ByteWriter();
        payload.Write(whole);
        var hash = XxHash3.HashToUInt64(whole.Written);
        byte[][] pieces = [.. whole.ToArray().Chunk(valueBytes - StoredValue.HeaderBytes)];
        for (var part = 1; part < pieces.Length; part++)
        {
            await records.OverwriteAsync(Layout.Part(id, name, hash, part), pieces[part]).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
        var root = new SnapshotRoot(hash, pieces.Length - 1, pieces[0]);
        await records.OverwriteAsync(Layout.Snapshot(id, name), root.Encode()).ConfigureAwait(false);
        // Not awaited: if the save timed out now, Akka would delete the new snapshot as well.
        _ = DeleteReplacedAsync(id, name, cancellation);
    }

    public async Task<(SnapshotName Name, Payload Payload)?> LoadAsync(string id, SnapshotSelectionCriteria criteria)
    {
        // Each search starts at the top, because a snapshot is usually deleted after a newer one was saved.
        HashSet<SnapshotName> incomplete = [];
        while (await NewestAsync(id, criteria, name => !incomplete.Contains(name)).ConfigureAwait(false) is { } item)
        {
            var name = SnapshotName.Of(item);
            if (await ReadAsync(id, name, item).ConfigureAwait(false) is { } payload) return (name, payload);
            records.Warn($"ignoring snapshot {name.SequenceNr} of '{id}', whose parts are missing");
            incomplete.Add(name);
        }
        if (incomplete.Count == 0) return null;

        // A backup may hold a root without its parts, and the deletion of the snapshot that it has replaced.
        await foreach (var items in RetiredAsync(id, criteria).ConfigureAwait(false))
        {
            foreach (var item in items)
            {
                var name = SnapshotName.Of(item);
                if (await ReadAsync(id, name, item).ConfigureAwait(false) is { } payload) return (name, payload);
            }
        }
        return null;
    }

    /// <summary>Whether a recovery would find a whole snapshot with all events up to a sequence number.</summary>
    public async Task<bool> CoversAsync(string id, long sequenceNr)
    {
        if (sequenceNr <= 0) return true;
        var criteria = new SnapshotSelectionCriteria(long.MaxValue, DateTime.MaxValue, sequenceNr);
        return await LoadAsync(id, criteria).ConfigureAwait(false) is not null;
    }

    /// <summary>The root of the newest snapshot that the criteria and the filter select, or null.</summary>
    public async Task<DynamoItem?> NewestAsync(string id, SnapshotSelectionCriteria criteria, Func<SnapshotName, bool> filter)
    {
        var (newest, isTorn) = await SearchAsync(id, criteria, filter).ConfigureAwait(false);
        // A newer snapshot may have been saved behind the search, and its predecessor deleted ahead of it.
        while (isTorn)
        {
            var earlier = newest?.Key;
            (newest, isTorn) = await SearchAsync(id, criteria, filter).ConfigureAwait(false);
            isTorn &= newest?.Key != earlier;
        }
        return newest;
    }

    /// <summary>Removes snapshots at once, with retired ones and the parts that failed saves have left.</summary>
    public async Task DeleteAsync(string id, SnapshotSelectionCriteria criteria)
    {
        await DeleteAllAsync(MatchesAsync(Layout.Snapshots(id), criteria)).ConfigureAwait(false);
        await DeleteAllAsync(RetiredAsync(id, criteria)).ConfigureAwait(false);
        await DeleteAllAsync(MatchesAsync(Layout.Parts(id), criteria)).ConfigureAwait(false);
    }

    /// <summary>
    /// Hides snapshots that a newer one has replaced. Parts are in another partition than roots, so a backup may hold
    /// either without the other. A snapshot is therefore only retired if it or its successor has parts.
    /// </summary>
    /// <param name="id">The persistence id.</param>
    /// <param name="criteria">Selects the snapshots.</param>
    /// <param name="successor">The root of the newer snapshot.</param>
    /// <param name="schedule">Arranges for <see cref="PurgeAsync"/> of a snapshot, before it is retired.</param>
    public async Task RetireAsync(
        string id, SnapshotSelectionCriteria criteria, DynamoItem successor, Func<SnapshotName, Task> schedule)
    {
        await foreach (var items in MatchesAsync(Layout.Snapshots(id), criteria).ConfigureAwait(false))
            await Concurrently.ForEachAsync(items, Records.Window, HideAsync, CancellationToken.None).ConfigureAwait(false);

        async Task HideAsync(DynamoItem item)
        {
            var (name, root) = (SnapshotName.Of(item), RootOf(item));
            if (root.Parts > 0 || RootOf(successor).Parts > 0)
            {
                await schedule(name).ConfigureAwait(false);
                await records.OverwriteAsync(Layout.Retired(id, name), root.Encode()).ConfigureAwait(false);
            }
            await records.DeleteAsync(item.Key, item.Result.Context).ConfigureAwait(false);
        }
    }

    /// <summary>Removes the retired snapshots up to a name, and all parts up to it that no root needs.</summary>
    public async Task PurgeAsync(string id, SnapshotName upTo)
    {
        var criteria = new SnapshotSelectionCriteria(upTo.SequenceNr, new(upTo.Ticks, DateTimeKind.Utc));
        // After a restore, a retired snapshot may be the only whole one.
        var latest = await LoadAsync(id, SnapshotSelectionCriteria.Latest).ConfigureAwait(false);
        if (latest is var (name, _) && Selects(criteria, name)) criteria = new(name.SequenceNr - 1, criteria.MaxTimeStamp);
        await DeleteAllAsync(RetiredAsync(id, criteria)).ConfigureAwait(false);
        HashSet<SnapshotName> live = [];
        await foreach (var items in MatchesAsync(Layout.Snapshots(id), criteria).ConfigureAwait(false))
            live.UnionWith(items.Select(SnapshotName.Of));
        var parts = MatchesAsync(Layout.Parts(id), criteria);
        await DeleteAllAsync(parts.Select(items => items.Where(part => !live.Contains(SnapshotName.Of(part)))))
            .ConfigureAwait(false);
    }

    private static SnapshotRoot RootOf(DynamoItem item) => StoredValue.Decode(item, SnapshotRoot.Decode);

    /// <returns>Also whether the search has read the roots at more than one moment.</returns>
    private async Task<(DynamoItem? Newest, bool IsTorn)> SearchAsync(
        string id, SnapshotSelectionCriteria criteria, Func<SnapshotName, bool> filter)
    {
        var isTorn = false;
        await foreach (var page in PagesAsync(Layout.Snapshots(id), criteria, firstPage: 1).ConfigureAwait(false))
        {
            isTorn |= page.IsTorn;
            var newest = Matches(page, criteria).FirstOrDefault(item => filter(SnapshotName.Of(item)));
            if (newest is not null) return (newest, isTorn);
            isTorn |= page.Next is not null;
        }
        return (null, isTorn);
    }

    private async Task DeleteAllAsync(IAsyncEnumerable<IEnumerable<DynamoItem>> pages)
    {
        await foreach (var items in pages.ConfigureAwait(false)) await records.DeleteAsync(items).ConfigureAwait(false);
    }

    // An idle actor that saves on a timer would otherwise pile up snapshots with one sequence number.
    private async Task DeleteReplacedAsync(string id, SnapshotName name, CancellationToken save)
    {
        if (save.IsCancellationRequested) return;
        try
        {
            var before = new DateTime(name.Ticks - 1, DateTimeKind.Utc);
            await DeleteAsync(id, new(name.SequenceNr, before, name.SequenceNr)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            records.Warn($"could not look for earlier copies of snapshot {name.SequenceNr} of '{id}': {e.Message}");
        }
    }

    private IAsyncEnumerable<IEnumerable<DynamoItem>> RetiredAsync(string id, SnapshotSelectionCriteria criteria) =>
        MatchesAsync(Layout.Snapshots(id), criteria, Layout.RetiredPrefix);

    private static IEnumerable<DynamoItem> Matches(QueryPage page, SnapshotSelectionCriteria criteria) =>
        page.Items.Where(item => Selects(criteria, SnapshotName.Of(item)));

    private IAsyncEnumerable<IEnumerable<DynamoItem>> MatchesAsync(
        DynamoKey collection, SnapshotSelectionCriteria criteria, string prefix = "") =>
        PagesAsync(collection, criteria, firstPage: null, prefix).Select(page => Matches(page, criteria));

    private IAsyncEnumerable<QueryPage> PagesAsync(
        DynamoKey collection, SnapshotSelectionCriteria criteria, int? firstPage, string prefix = "")
    {
        var first = new SnapshotName(Math.Max(0, criteria.MinSequenceNr), 0);
        var last = new SnapshotName(criteria.MaxSequenceNr, criteria.MaxTimeStamp.Ticks);
        if (last.SequenceNr < first.SequenceNr) return AsyncEnumerable.Empty<QueryPage>();
        var query = new DynamoQuery(collection)
        {
            From = $"{prefix}{first}",
            To = $"{prefix}{last}~",
            Descending = true,
            Limit = firstPage,
        };
        return records.PagesAsync(query);
    }

    private async Task<Payload?> ReadAsync(string id, SnapshotName name, DynamoItem item)
    {
        var (root, whole) = (RootOf(item), new ByteWriter());
        whole.Append(root.Start.Span);
        for (var part = 1; part <= root.Parts; part++)
        {
            var got = await records.GetAsync(Layout.Part(id, name, root.Hash, part)).ConfigureAwait(false);
            if (got.Values.Count == 0) return null;
            whole.Append(got.Values[0].Span);
        }
        if (XxHash3.HashToUInt64(whole.Written) != root.Hash)
            throw new InvalidDataException($"cannot read {item.Key}: its checksum is wrong");
        var from = ByteReader.OfLent(whole.Written);
        return Payload.Read(ref from);
    }
}
