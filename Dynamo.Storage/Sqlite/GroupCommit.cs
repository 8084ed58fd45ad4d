using System.Collections.Immutable;
using System.Diagnostics;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Storage.Sqlite;

/// <summary>
/// The store's only writer: a thread that takes all waiting jobs, up to a bound, as one transaction, commits it, and then completes the callers. No
/// timer: a batch forms while the previous one syncs. Checkpoints happen on this connection and no other (a WAL can be damaged otherwise).
/// </summary>
internal sealed class GroupCommit : IDisposable
{
    private readonly Connection _connection;
    private readonly Tables _tables;
    private readonly StoreContent _content;
    private readonly CommitQueue _queue;
    private readonly CommitMetrics _metrics;
    private readonly SyncedCommits? _synced;
    private readonly RecordCache _cache;
    private readonly Action<Action> _telling;
    private readonly Thread _thread;
    private readonly Statement _begin;
    private readonly Statement _commit;
    private volatile StoreState _committed;
    private volatile Action<Committed> _observer = _ => { };

    /// <param name="newId">Makes the new id of a store that finds that it has lost its tail.</param>
    /// <param name="cache">Is told of each commit.</param>
    /// <param name="telling">See <see cref="SqliteEngine.Open"/>.</param>
    public GroupCommit(Connection connection, Tables tables, Recent recent, Identity identity, Func<StoreId> newId, SqliteSettings settings, SyncedCommits synced, RecordCache cache, Action<Action> telling)
    {
        _cache = cache;
        _synced = settings.SyncsCommits ? synced : null;
        _telling = telling;
        _committed = new StoreState(StoreCounters.Read(tables), identity, tables.CountHints());
        _content = new StoreContent(connection, tables, recent, cache, _committed, newId);
        _queue = new CommitQueue(settings);
        _metrics = new CommitMetrics(_queue);
        _connection = connection;
        _tables = tables;
        _begin = connection.Prepare("BEGIN IMMEDIATE");
        _commit = connection.Prepare("COMMIT");
        _thread = new Thread(Work) { Name = "store writer", IsBackground = true };
        _thread.Start();
    }

    /// <summary>As of the last commit.</summary>
    public StoreState State => _committed;

    public void Watch(Action<Committed> observer) => _observer = observer;

    /// <summary>Runs a read on the writer, between two transactions.</summary>
    public Task InOrder(Action<Tables> read) => _queue.Add(new CommitJob([], read: read)).Task;

    /// <inheritdoc cref="IStorageEngine.WriteAsync"/>
    public Task<ImmutableArray<Applied>> WriteAsync(ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named) =>
        _queue.Add(new CommitJob(mutations, named: named)).Task;

    public Task SetMetaAsync(string name, byte[] value) => _queue.Add(new CommitJob([], (name, value))).Task;

    /// <summary>Finishes all waiting jobs.</summary>
    public void Dispose()
    {
        _queue.Close();
        _metrics.Dispose();
        // A caller that was just completed continues on the writer's own thread, which cannot wait for itself.
        if (Thread.CurrentThread == _thread) Work();
        else _thread.Join();
    }

    /// <summary>After <see cref="Dispose"/>, when nothing else writes any more.</summary>
    /// <inheritdoc cref="StoreContent.Leave"/>
    /// <exception cref="StoreException">The disk is full, say. Nothing is lost.</exception>
    public void Leave() => _content.Leave(Transact);

    private void Transact(Action code)
    {
        while (true)
        {
            try
            {
                _begin.Run();
                code();
                _commit.Run();
                return;
            }
            catch (DamagedPlaceException)
            {
                Rollback();
            }
        }
    }

    private void Work()
    {
        var taken = new List<CommitJob>();
        while (_queue.Take(taken))
        {
            if (taken[0].Read is { } read) ReadInOrder(taken[0], read);
            else Commit(taken);
            // The last step: those who are told may go on here, and even close the store.
            _telling(() => taken.ForEach(job => job.End()));
            taken.Clear();
        }
    }

    private void ReadInOrder(CommitJob job, Action<Tables> read)
    {
        try
        {
            read(_tables);
        }
        catch (Exception e)
        {
            job.Failure = e;
        }
    }

    private void Commit(List<CommitJob> jobs)
    {
        var began = Stopwatch.GetTimestamp();
        var failure = TryCommit(jobs);
        // With the same jobs in the same order, each write gets the same dot as before.
        if (failure is StoreException && _connection.IsOutOfRoom && TryCheckpoint()) failure = TryCommit(jobs, settles: false);
        if (failure is not null && jobs.FindAll(job => job.IsNamed) is { Count: > 0 } named)
        {
            named.ForEach(job => job.Failure ??= failure);
            _content.TakeNewId();
            if (failure is not StoreException { IsOfDisk: true }) failure = TryCommit(jobs);
        }
        if (failure is not null) jobs.ForEach(job => job.Failure ??= failure);
        var committed = jobs.FindAll(job => job.Failure is null);
        if (committed.Count > 0) Committed(committed, began);
    }

    private void Committed(List<CommitJob> jobs, long began)
    {
        _metrics.Committed(began, jobs.Sum(j => j.Mutations.Length));
        _committed = _content.State;
        _synced?.Note(_committed.Counters.Commits);
        ImmutableArray<Applied> all = jobs.Count == 1 ? jobs[0].Results : [.. jobs.SelectMany(j => j.Applied)];
        _cache.Committed(all);
        _observer(new Committed(_committed.Counters.Commits, RecordChange.Of(all)));
    }

    // Long before its usual checkpoint, the write-ahead log may hold space that a checkpoint, which overwrites existing pages, sets free.
    private bool TryCheckpoint()
    {
        try
        {
            _connection.Execute("PRAGMA wal_checkpoint(TRUNCATE)");
            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    /// <returns>Null: the jobs without a failure of their own are committed.</returns>
    private Exception? TryCommit(List<CommitJob> jobs, bool settles = true)
    {
        var before = _content.State;
        while (true)
        {
            try
            {
                _begin.Run();
                _content.Begin();
                foreach (var job in jobs)
                    if (job.Failure is null) _content.Apply(job);
                if (jobs.TrueForAll(job => job.Failure is not null))
                {
                    Rollback();
                    return null;
                }
                if (_content.Save(settles)) _telling(() => jobs.ForEach(job => job.Name()));
                _commit.Run();
                _content.Saved();
                return null;
            }
            catch (Exception e)
            {
                _content.State = before;
                Rollback();
                if (e is not DamagedPlaceException) return e;
            }
        }
    }

    private void Rollback()
    {
        try
        {
            if (_connection.IsInTransaction) _connection.Execute("ROLLBACK");
        }
        catch (StoreException)
        {
            // After errors that rule out an explicit rollback, SQLite has rolled back by itself.
        }
    }
}
