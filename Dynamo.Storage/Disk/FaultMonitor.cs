using System.Diagnostics;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>
/// Collects the faults of an open back end, and runs the steps that <see cref="Recovery"/> chooses for them. Any thread
/// may note a failed read; everything else runs on the writer.
/// </summary>
internal sealed class FaultMonitor(DataFolder folder, StoreOptions options)
{
    // A rewritten range waits in RocksDB's level 0, and a larger one would slow down all reads.
    private const long MaxRewriteBytes = 4L << 30;
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan RewriteRetryTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WarningTime = TimeSpan.FromSeconds(30);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Dictionary<Finding, (string Text, TimeSpan Until)> _warnings = [];
    private Action<IRowReader>? _damagedRead;
    private StoreException? _readError;
    private StoreException? _damage;
    private StoreException? _unpatchedDamage;
    private bool _hasRewriteFailed;
    private (string? Reason, TimeSpan RetryAt) _failedRebuild;
    private (TimeSpan Length, TimeSpan End) _pause;
    private TimeSpan _rewriteRetryAt;
    private long _ioErrors;

    public DamagedRange? Rewriting { get; private set; }

    public long IoErrors => Interlocked.Read(ref _ioErrors);

    public IEnumerable<string> Warnings => _warnings.Values.Where(w => w.Until > _clock.Elapsed).Select(w => w.Text);

    /// <param name="repeat">Repeats the read. Only a second failure proves damage.</param>
    public void NoteFailedRead(StoreException failure, Action<IRowReader> repeat)
    {
        if (failure.IsOfDisk) Volatile.Write(ref _readError, failure);
        else Volatile.Write(ref _damagedRead, repeat);
        if (failure.IsOfDisk) Interlocked.Increment(ref _ioErrors);
    }

    public void NoteFailure(StoreException failure)
    {
        if (failure.IsOfDisk) Interlocked.Increment(ref _ioErrors);
        else _damage = failure;
    }

    /// <returns>The fault that stops writes, or null.</returns>
    public StoreException? Check(IBackend backend)
    {
        foreach (var (finding, fault) in Findings(backend))
        {
            var whyNoCopy = finding == Finding.Damage ? WhyNoCopy(backend) : null;
            switch (Recovery.Next(StorePhase.Serving, finding, isMarked: false, canCopy: whyNoCopy is null))
            {
                case RecoveryStep.Warn:
                    Warn(finding, fault.Message + (whyNoCopy is null ? "" : $" and cannot be rebuilt: {whyNoCopy}"));
                    break;
                case RecoveryStep.PauseCompactions: PauseCompactions(fault); break;
                case RecoveryStep.RewriteRange: BeginRewrite(backend, fault); break;
                default: return fault;
            }
        }
        backend.SetCompactions(Rewriting is { KeepsFile: false } ? CompactionMode.None
            : _clock.Elapsed < _pause.End ? CompactionMode.Manual : CompactionMode.Automatic);
        return null;
    }

    /// <param name="failure">Null: the damaged file is gone.</param>
    public void EndRewrite(StoreException? failure)
    {
        var replaced = Rewriting is { KeepsFile: false } ? $": {Rewriting.File} was replaced" : "";
        options.Log(failure is null
            ? $"the store {folder.Path} is repaired{replaced}"
            : $"the repair of {Rewriting?.File} did not finish: {failure.Message}");
        (Rewriting, _hasRewriteFailed) = (null, failure is { IsOfDisk: false });
        if (failure is null) (_damage, _pause) = (null, default);
        else _rewriteRetryAt = _clock.Elapsed + RewriteRetryTime;
    }

    /// <summary>Stages a copy of a failed back end, if reopening cannot heal it.</summary>
    /// <param name="mayLackWrites">Told the ranges that the copy lacks, before the copy replaces the store.</param>
    public void PrepareReopen(IBackend backend, Action<KeyRange> mayLackWrites, CancellationToken closing)
    {
        Rewriting = null;
        try
        {
            var finding = _damage is null ? Finding.WriteError : KindOf(backend, _damage);
            var canCopy = finding == Finding.Damage && WhyNoCopy(backend) is null;
            if (Recovery.Next(StorePhase.Failed, finding, isMarked: false, canCopy) != RecoveryStep.Rebuild) return;
            var source = new BackendSource(backend, StoreState.Read(backend) ?? new StoreState(options.Owner));
            new StoreBuilder(folder, options, closing) { OnLoss = mayLackWrites }
                .Copy(source, $"rebuilding the damaged store {folder.Path}");
            (_damage, _hasRewriteFailed, _pause) = (null, false, default);
            _warnings.Clear();
        }
        catch (Exception e) when (e is StoreException or IOException)
        {
            _failedRebuild = (e.Message, _clock.Elapsed + MaxPause);
        }
    }

    private IEnumerable<(Finding, StoreException)> Findings(IBackend backend)
    {
        if (backend.CheckHealth() is { } fatal)
        {
            NoteFailure(fatal);
            yield return (Finding.WriteError, fatal);
        }
        if (Interlocked.Exchange(ref _readError, null) is { } error) yield return (Finding.ReadError, error);
        if (backend.TakeCompactionError() is { } failure)
        {
            NoteFailure(failure);
            yield return (Finding.CompactionError, failure);
        }
        if (Rewriting is not null) yield break;
        try
        {
            Interlocked.Exchange(ref _damagedRead, null)?.Invoke(backend);
        }
        catch (StoreException e)
        {
            NoteFailure(e);
        }
        if (_damage is not null && _damage != _unpatchedDamage) Patch(backend);
        if (_damage is { } damage) yield return (KindOf(backend, damage), damage);
    }

    // An error names no blob file, so any damage starts a search of all. The next read reports any damage that is left.
    private void Patch(IBackend backend)
    {
        if (folder.Patch(backend, options.Log)) (_damage, _hasRewriteFailed) = (null, false);
        _unpatchedDamage = _damage;
    }

    private Finding KindOf(IBackend backend, StoreException damage) =>
        !_hasRewriteFailed && backend.Locate(damage) is { } range && RangeRewrite.Supports(range.Table)
        && range.Bytes < Math.Min(MaxRewriteBytes, folder.FreeBytes / 2)
            ? Finding.BoundedDamage
            : Finding.Damage;

    private string? WhyNoCopy(IBackend backend) => _clock.Elapsed < _failedRebuild.RetryAt
        ? _failedRebuild.Reason
        : new StoreBuilder(folder, options).WhyNoRoom(StoreState.Read(backend)?.Figures ?? default);

    private void BeginRewrite(IBackend backend, StoreException damage)
    {
        if (_clock.Elapsed < _rewriteRetryAt) return;
        if (backend.Locate(damage) is not { KeepsFile: true }) backend.SetCompactions(CompactionMode.None);
        Rewriting = backend.Locate(damage);
        options.Log($"{damage.Message}: repairing the key range of {Rewriting?.File} while the node serves");
    }

    // RocksDB alone would retry every second, and each attempt may fill the disk.
    private void PauseCompactions(StoreException failure)
    {
        var now = _clock.Elapsed;
        if (now < _pause.End) return;
        var ticks = now - _pause.End > MaxPause ? 0 : 2 * _pause.Length.Ticks;
        var length = TimeSpan.FromTicks(Math.Clamp(ticks, MinPause.Ticks, MaxPause.Ticks));
        _pause = (length, now + length);
        if (failure.IsOfDisk) Warn(Finding.CompactionError, $"a compaction will be retried: {failure.Message}", length);
    }

    private void Warn(Finding finding, string text, TimeSpan extra = default)
    {
        if (_warnings.GetValueOrDefault(finding).Until <= _clock.Elapsed) options.Log(text);
        _warnings[finding] = (text, _clock.Elapsed + WarningTime + extra);
    }
}
