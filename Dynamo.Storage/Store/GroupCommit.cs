using System.Collections.Immutable;
using System.Diagnostics;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// The store's only writer. It commits all waiting jobs with one fsync; the next group forms meanwhile. It has no
/// thread or clock: an <see cref="ICommitDriver"/> calls its steps, one at a time.
/// </summary>
/// <remarks>
/// A commit that fails may still be on disk, and other nodes may have its dots. The store then refuses writes until it
/// has read back the outcome and saved a new id, so no dot ever names two writes.
/// </remarks>
internal sealed class GroupCommit
{
    private readonly IBackend _backend;
    private readonly RecordCache? _cache;
    private readonly NameCache? _names;
    private readonly StoreOptions _options;
    private readonly Transaction _transaction;
    private readonly Repairer _repairer;
    private readonly CommitMetrics? _metrics;
    private volatile StoreState _state;
    private volatile StoreException? _failure;
    private volatile Action<Committed>? _observer;
    private volatile List<CommitJob>? _announced;
    private List<CommitJob> _jobs = [];
    private Committed? _prepared;
    private Committed? _inDoubt;
    private bool _wasReadInDoubt;
    private bool _owesCopyMark;
    private long _began;

    public GroupCommit(IBackend backend, RecordCache? cache, NameCache? names, StoreOptions options)
    {
        (_backend, _cache, _names, _options) = (backend, cache, names, options);
        _transaction = new Transaction(backend, cache, options);
        _state = StoreState.Read(backend) ?? new StoreState(options.Owner);
        Queue = new CommitQueue(options);
        _repairer = new Repairer(backend, Queue, options.Log);
        _owesCopyMark = options.IsCopy;
        OpenedAt = (_state.Id, _state.Commits);
        if (options.IsCopy) _state = _state with { Gaps = _state.Gaps.OpenAll() };
        else if (options.MayHaveLostTail(_state)) OpenGap(KeyRange.All);
        _metrics = options.IsDurable ? new CommitMetrics(Queue) : null;
        Resume(keepsId: _state.IsClean && !options.IsCopy);
    }

    public CommitQueue Queue { get; }

    public ChangeMarks Changes { get; } = new();

    public required KeyLog KeyLog { get; init; }

    /// <inheritdoc cref="IStorageEngine.OpenedAt"/>
    public (StoreId Store, long Commit) OpenedAt { get; }

    /// <inheritdoc cref="IWriteJournal.IsOn"/>
    public bool IsJournaling { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="IStorageEngine.AnnouncedSteps"/>
    public Task AnnouncedSteps
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    } = Task.CompletedTask;

    /// <summary>As of the last commit.</summary>
    public StoreState State => _state;

    /// <summary>The reason why writes are refused, or null.</summary>
    public StoreException? Failure => _failure;

    /// <inheritdoc cref="IFeedIndexes.Watch"/>
    public Action<string>? FeedObserver { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void Watch(Action<Committed> observer) => _observer = observer;

    /// <inheritdoc cref="IStorageEngine.AnnouncedUntil"/>
    public TimeSpan AnnouncedUntil(Func<Token, bool> tokens) => _announced?
        .Where(job => job.DotsAssigned is not null).SelectMany(job => job.Mutations)
        .Where(mutation => tokens(mutation.Key.Key.Token)).Max(mutation => mutation.SpreadsUntil) ?? TimeSpan.Zero;

    /// <summary>Applies the next group of jobs in memory and announces its dots. <see cref="Commit"/> follows.</summary>
    /// <returns>False: no job is ready.</returns>
    public bool Prepare()
    {
        if (_failure is null) _repairer.Advance();
        (_jobs, _prepared) = (Queue.Take(), null);
        if (_jobs.Count == 0) return false;
        _began = Stopwatch.GetTimestamp();
        try
        {
            if (_jobs is [{ Read: { } read }])
            {
                _wasReadInDoubt |= _inDoubt is not null;
                read();
                return true;
            }
            if (_failure is not null) FailJobs(_failure);
            else _transaction.Prefetch.Load(_jobs);
            // Mutations are pure, so the group is applied again without a job that has thrown.
            do _transaction.Begin(_state, IsJournaling);
            while (!_jobs.TrueForAll(TryApply));
            _prepared = _transaction.Seal(_state);
        }
        catch (Exception e)
        {
            FailJobs(e);
        }
        if (_options.SyncsCommits && _prepared is not null) _options.Notify(Announce);
        return true;
    }

    /// <summary>Writes the prepared group and completes its callers.</summary>
    public void Commit()
    {
        var jobs = _jobs;
        if (_prepared is { } commit) Write(commit);
        (_jobs, _prepared, _announced) = ([], null, null);
        // The last step, because a caller may close the store in its continuation.
        _options.Notify(() => jobs.ForEach(job => job.Complete()));
    }

    public void Drain()
    {
        while (Prepare()) Commit();
    }

    /// <summary>Notices background faults, and tries to recover from any fault. Call about once a second.</summary>
    public void CheckHealth()
    {
        if (_failure is null && _backend.CheckHealth() is { } fault) Fail(fault);
        if (_failure is null) return;
        Drain();
        // A recovery may lose or revive any record.
        Changes.Mark(KeyRange.All.First, KeyRange.All.Last, _state.Commits + 1);
        KeyLog.Stop();
        Resume(keepsId: false);
    }

    /// <summary>Finishes the waiting jobs and records the clean shutdown.</summary>
    public void Close()
    {
        Queue.Close();
        Drain();
        _metrics?.Dispose();
        try
        {
            if (_failure is null) Save(_state with { IsClean = true });
        }
        catch (StoreException e)
        {
            _options.Log($"the clean shutdown was not recorded; no write is lost: {e.Message}");
        }
    }

    private bool TryApply(CommitJob job)
    {
        if (job.Failure is not null) return true;
        try
        {
            job.Exclusive?.Invoke(_transaction);
            if (job.NamedValue is var (name, value)) _transaction.SetNamedValue(name, value);
            job.Results = ImmutableArray.CreateRange(job.Mutations, static (m, open) => open.Apply(m), _transaction);
            return true;
        }
        catch (Exception e)
        {
            job.Failure = e;
            return false;
        }
    }

    private void Announce()
    {
        if (!_jobs.Exists(job => job.DotsAssigned is not null)) return;
        _announced = _jobs;
        AnnouncedSteps = _jobs[^1].Task;
        _jobs.ForEach(AnnounceDots);
    }

    private static void AnnounceDots(CommitJob job)
    {
        try
        {
            if (job.Failure is null) job.DotsAssigned?.Invoke(job.Results);
        }
        catch (Exception e)
        {
            job.Failure = new StoreException(e.Message) { MayHaveCommitted = true };
        }
    }

    private void Write(Committed commit)
    {
        Changes.Mark(_transaction.Batch);
        KeyLog.Add(_transaction.Batch);
        _names?.BeginCommit(_transaction.Batch);
        // A gap shows before the records in it go.
        if (_transaction.State.Gaps.Generation > _state.Gaps.Generation)
            _state = _state with { Gaps = _transaction.State.Gaps };
        try
        {
            _backend.Write(_transaction.Batch, _options.SyncsCommits || _transaction.ForcesSync);
        }
        catch (Exception e)
        {
            _inDoubt = commit;
            FailJobs(new StoreException(e.Message) { IsOfDisk = true, MayHaveCommitted = true });
            Fail(e);
            return;
        }
        if (_transaction.State.Id != _state.Id)
        {
            _options.Log($"other nodes have writes of the store {_state.Id} that it lacks, so it is an old copy. It now "
                + $"writes as {_transaction.State.Id} and refills");
        }
        _transaction.UpdateCache();
        _names?.EndCommit();
        _state = _transaction.State;
        if (_state.IsUnsynced) _options.Witness?.Last = (_state.Id, _state.Commits);
        _observer?.Invoke(commit);
        for (var i = 0; i < _transaction.FedBuckets.Count; i++) FeedObserver?.Invoke(_transaction.FedBuckets[i]);
        _metrics?.Committed(_began, _jobs.Sum(job => job.Mutations.Length));
    }

    private void Resume(bool keepsId)
    {
        try
        {
            _backend.Recover(OpenGap);
            Adopt(StoreState.Read(_backend) ?? new StoreState(_options.Owner));
            var id = keepsId ? _state.Id : _options.NewId();
            var owned = _state with { Owner = _options.Owner };
            Save(owned.WithId(id, _options.IsCopy) with { IsClean = false, IsUnsynced = _options.IsDurable && !_options.SyncsCommits });
        }
        catch (StoreException e)
        {
            // The files may have been refused.
            ClearCaches();
            Fail(e);
            return;
        }
        if (_failure is not null) _options.Log("the store accepts writes again");
        // The reader may have seen the failed commit before the observer was told its outcome.
        if (_wasReadInDoubt) _observer?.Invoke(new Committed(_state.Commits, []) { IsReset = true });
        (_failure, _inDoubt, _wasReadInDoubt) = (null, null, false);
        Queue.Refuse(null);
    }

    private void Adopt(StoreState stored)
    {
        var known = _state.Commits;
        ClearCaches();
        if (stored.Commits < known)
        {
            _options.Log($"the disk has lost the last {known - stored.Commits} commits; the node's peers refill them");
            // Commit numbers tell the age of tombstones, so they must not go back.
            stored.Commits = known + 2;
            OpenGap(KeyRange.All);
        }
        if (_state.Gaps.Generation > stored.Gaps.Generation)
        {
            stored.Gaps = _state.Gaps;
            stored.RenewFeedIds(_options.NewId);
        }
        _state = stored;
        if (stored.Commits == known) return;
        var isRevived = stored.Commits == known + 1 && _inDoubt?.Number == stored.Commits;
        _observer?.Invoke(isRevived ? _inDoubt! : new Committed(stored.Commits, []) { IsReset = true });
    }

    // In memory. Resume saves the gap before the store takes a write, and until then its cause is still on disk.
    private void OpenGap(KeyRange lost) => _state = _state with { Gaps = _state.Gaps.Open(lost.First, lost.Last) };

    private void Save(StoreState state)
    {
        var batch = new RowBatch();
        state.Write(batch);
        // This write ends the file is-a-copy, and the node may die before it has seen the mark.
        if (_owesCopyMark)
        {
            batch.Values.Append(new WaitingRow(state.Id, IsMarked: true).ToBytes());
            batch.Put(Table.Meta, RowKeys.NamedValue(WaitingRow.Name));
        }
        _backend.Write(batch, sync: true);
        _owesCopyMark = false;
        _state = state;
        _options.Witness?.Last = state.MayLackTail ? (state.Id, state.Commits) : null;
    }

    private void Fail(Exception cause)
    {
        if (_failure is null) _options.Log($"the store refuses writes until it has recovered: {cause.Message}");
        _failure = new StoreException(cause.Message, cause) { IsOfDisk = true };
        Queue.Refuse(_failure);
    }

    private void ClearCaches()
    {
        _cache?.Clear();
        _names?.Clear();
    }

    private void FailJobs(Exception failure) => _jobs.ForEach(job => job.Failure ??= failure);
}
