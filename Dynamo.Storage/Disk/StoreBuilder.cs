using System.Diagnostics;
using System.IO.Hashing;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>
/// Builds a store in the staging folder: an empty one, or a verified copy of a store that is damaged, or has an older
/// format or another engine. The source is unchanged until <see cref="DataFolder.FinishReplacement"/> replaces it.
/// </summary>
internal sealed class StoreBuilder(DataFolder folder, StoreOptions options, CancellationToken stopping = default)
{
    private const int BatchBytes = 1 << 20;
    private const int IndexBytesPerKey = 100;
    private const int MaxLoggedSkips = 100;
    private const int MaxGaps = 1000;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    private readonly ByteWriter _scratch = new();
    private readonly Stopwatch _sinceProgress = Stopwatch.StartNew();
    private readonly List<KeyRange> _lost = [];
    private long _skipped;
    private bool _wasLastSkipped;

    /// <summary>The source lacks writes, even if all of its records can be read.</summary>
    public bool IsSalvage { get; init; }

    /// <summary>See <see cref="StoreOptions.MayHaveLostTail"/>.</summary>
    public bool MayLackTail { get; init; }

    /// <summary>Told each range that the copy lacks, before the copy is committed.</summary>
    public Action<KeyRange>? OnLoss { get; init; }

    private bool HasLoss => IsSalvage || _skipped > 0;

    /// <returns>Null: the disk has room for a copy, even if the values do not compress.</returns>
    public string? WhyNoRoom(StoreFigures size)
    {
        var content = size.Bytes + size.HintBytes + (size.Keys * IndexBytesPerKey);
        var (needed, free) = (content + (content / 4) + (4 << 20), folder.FreeBytes);
        return free >= needed ? null : $"a copy needs {needed >> 20} MiB of free disk space, and {free >> 20} MiB are free";
    }

    public void CreateEmpty() => Stage(() => folder.Staging.OpenBackend(options.Engine, OpenMode.Writable).Dispose());

    /// <param name="purpose">Begins the lines of the log.</param>
    public void Copy(IStoreSource source, string purpose)
    {
        if (WhyNoRoom(source.State.Figures) is { } reason)
            throw new StoreException($"{purpose} is not possible: {reason}") { IsOfDisk = true };
        var total = source.State.Figures.Keys + source.State.Figures.Hints;
        options.Log($"{purpose}: {total} records");
        Stage(() =>
        {
            var written = Write(source, total);
            using var copy = folder.Staging.OpenBackend(options.Engine, OpenMode.ReadOnly);
            var stored = new BackendSource(copy, StoreState.Read(copy) ?? new StoreState(options.Owner));
            if (Checksum(stored, "verified", total, (_, _) => { }) != written)
                throw StoreErrors.DiskFailed(folder.Path, "the new store does not read back as it was written");
            options.Log($"{purpose}: {written.Records} of {total} records copied and verified");
        });
    }

    private void Stage(Action build)
    {
        try
        {
            Directory.CreateDirectory(folder.Staging.Path);
            FormatMarker.Write(folder.Staging.At(FormatMarker.FileName));
            build();
            foreach (var range in _lost) OnLoss?.Invoke(range);
            folder.CommitStaging(keepsOld: HasLoss);
        }
        finally
        {
            folder.DiscardStaging();
        }
    }

    private (long Records, ulong Hash) Write(IStoreSource source, long total)
    {
        using var target = folder.Staging.OpenBackend(options.Engine, OpenMode.Writable);
        // No journal: the hash trees are built from the summaries.
        var transaction = new Transaction(target, cache: null, options with { IsDurable = false });
        // The state is not clean, so the store takes a new id. The gap in the commit numbers invalidates the trees.
        var state = new StoreState(options.Owner) { Commits = source.State.Commits + 2, Gaps = StoreGaps.None };
        transaction.Begin(state);
        foreach (var (name, value) in source.NamedValues()) transaction.SetNamedValue(name, value);
        var written = Checksum(source, "copied", total, (key, record) =>
        {
            transaction.Import(key, record);
            if (transaction.Batch.Values.Length >= BatchBytes) Commit(sync: false);
        });
        if (IsSalvage || MayLackTail || _lost.Count > MaxGaps)
        {
            _lost.Clear();
            _lost.Add(KeyRange.All);
        }
        transaction.State.Gaps = _lost.Aggregate(source.State.Gaps, (gaps, lost) => gaps.Open(lost.First, lost.Last));
        Commit(sync: true);
        if (state.Items > 0) FormatMarker.Raise(folder.Staging.At(FormatMarker.FileName), FormatMarker.Extended);
        return written;

        void Commit(bool sync)
        {
            if (transaction.Seal(state) is null) transaction.State.Write(transaction.Batch);
            target.Write(transaction.Batch, sync);
            transaction.Begin(state = transaction.State);
        }
    }

    // A sum of hashes, because the two stores may list their records in different orders.
    private (long Records, ulong Hash) Checksum(
        IStoreSource store, string verb, long total, Action<RecordKey, Record> visit)
    {
        var (records, hash) = (0L, 0UL);
        foreach (var (_, value) in store.NamedValues()) hash += XxHash3.HashToUInt64(value);
        foreach (var (key, record) in store.Records(Skip))
        {
            stopping.ThrowIfCancellationRequested();
            _wasLastSkipped = false;
            visit(key, record);
            _scratch.Clear();
            _scratch.Bytes(RowKeys.Of(key));
            VersionCodec.Write(_scratch, record);
            (records, hash) = (records + 1, hash + XxHash3.HashToUInt64(_scratch.Written));
            if (_sinceProgress.Elapsed < ProgressInterval) continue;
            options.Log($"{verb} {records} of {total} records");
            _sinceProgress.Restart();
        }
        return (records, hash);
    }

    private void Skip(string reason, KeyRange range)
    {
        if (++_skipped <= MaxLoggedSkips) options.Log($"not copied: {reason}");
        // The records of one damaged block share a gap.
        if (_wasLastSkipped && _lost[^1].Last.Value <= range.First.Value) _lost[^1] = _lost[^1] with { Last = range.Last };
        else if (_lost.Count <= MaxGaps) _lost.Add(range);
        _wasLastSkipped = true;
    }
}
