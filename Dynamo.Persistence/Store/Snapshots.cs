using System.IO.Hashing;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Core.Wire;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Stores each snapshot as a root item, and whatever does not fit there in parts.</summary>
internal sealed class Snapshots(IRecords records, int valueBytes)
{
    private Layout Layout => records.Layout;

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
        while (await NewestAsync(id, criteria, incomplete).ConfigureAwait(false) is { } item)
        {
            var name = SnapshotName.Of(item);
            if (await ReadAsync(id, name, item).ConfigureAwait(false) is { } payload) return (name, payload);
            records.Warn($"ignoring snapshot {name.SequenceNr} of '{id}', whose parts were deleted");
            incomplete.Add(name);
        }
        return null;
    }

    /// <summary>Also deletes the parts that failed saves have left.</summary>
    public async Task DeleteAsync(string id, SnapshotSelectionCriteria criteria)
    {
        foreach (var collection in new[] { Layout.Snapshots(id), Layout.Parts(id) })
        {
            await foreach (var items in MatchesAsync(collection, criteria, firstPage: null).ConfigureAwait(false))
                await records.DeleteAsync(items).ConfigureAwait(false);
        }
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

    private async Task<DynamoItem?> NewestAsync(
        string id, SnapshotSelectionCriteria criteria, HashSet<SnapshotName> except)
    {
        await foreach (var items in MatchesAsync(Layout.Snapshots(id), criteria, firstPage: 1).ConfigureAwait(false))
            if (items.FirstOrDefault(item => !except.Contains(SnapshotName.Of(item))) is { } newest) return newest;
        return null;
    }

    private async IAsyncEnumerable<IEnumerable<DynamoItem>> MatchesAsync(
        DynamoKey collection, SnapshotSelectionCriteria criteria, int? firstPage)
    {
        if (criteria.MaxSequenceNr < Math.Max(0, criteria.MinSequenceNr)) yield break;
        var (earliest, latest) = (criteria.MinTimestamp?.Ticks ?? 0, criteria.MaxTimeStamp.Ticks);
        var range = Layout.Range(collection, criteria.MinSequenceNr, criteria.MaxSequenceNr);
        var last = new SnapshotName(criteria.MaxSequenceNr, latest);
        var query = range with { To = $"{last}~", Descending = true, Limit = firstPage };
        await foreach (var page in records.PagesAsync(query).ConfigureAwait(false))
            yield return page.Items.Where(item => SnapshotName.Of(item).Ticks is var t && earliest <= t && t <= latest);
    }

    private async Task<Payload?> ReadAsync(string id, SnapshotName name, DynamoItem item)
    {
        var (root, whole) = (StoredValue.Decode(item, SnapshotRoot.Decode), new ByteWriter());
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
