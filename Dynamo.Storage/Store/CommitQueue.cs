using System.Collections.Immutable;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Store;

/// <summary>One caller's part of a commit. Continuations run on the writer, and must only enqueue messages.</summary>
internal sealed class CommitJob(ImmutableArray<Mutation> mutations) : TaskCompletionSource<ImmutableArray<Applied>>
{
    public ImmutableArray<Mutation> Mutations { get; } = mutations;

    public long Bytes { get; } = mutations.Sum(mutation => mutation.Bytes);

    /// <summary>Work other than mutations. It gets a transaction of its own, and so sees only committed rows.</summary>
    public Action<Transaction>? Exclusive { get; init; }

    /// <summary>A named value to store. It depends on no row, so it shares the commit of its neighbours.</summary>
    public (string Name, byte[] Value)? NamedValue { get; init; }

    /// <summary>Work that only reads, between two commits. It also runs while the store refuses writes.</summary>
    public Action? Read { get; init; }

    /// <summary>The job's rows are still being read. It keeps its place in the queue, and later jobs wait too.</summary>
    public bool IsPreloading { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public bool RunsAlone => Exclusive is not null || Read is not null;

    /// <summary>Receives the results before they are durable; see <see cref="IStorageEngine.WriteAsync"/>.</summary>
    public Action<ImmutableArray<Applied>>? DotsAssigned { get; init; }

    public ImmutableArray<Applied> Results { get; set; } = [];

    public Exception? Failure { get; set; }

    public void Complete()
    {
        if (Failure is null) SetResult(Results);
        else SetException(Failure);
    }
}

/// <summary>Jobs that wait for the writer. Bounded, so that a stalled disk does not fill the memory.</summary>
internal sealed class CommitQueue(StoreOptions options)
{
    private readonly Lock _lock = new();
    private readonly Queue<CommitJob> _jobs = [];
    private StoreException? _refusal;
    private bool _isClosed;
    private int _writes;
    private long _bytes;

    public int Writes => Volatile.Read(ref _writes);

    /// <summary>Queues a job, or fails it at once.</summary>
    public void Add(CommitJob job)
    {
        lock (_lock)
        {
            job.Failure = job.Read is not null && !_isClosed ? null : _refusal ?? Overflow(job);
            if (job.Failure is not null)
            {
                job.Complete();
                return;
            }
            _jobs.Enqueue(job);
            (_writes, _bytes) = (_writes + job.Mutations.Length, _bytes + job.Bytes);
        }
    }

    /// <summary>Takes the jobs of the next commit; none if the queue is empty or its head is preloading.</summary>
    public List<CommitJob> Take()
    {
        var (taken, writes, bytes) = (new List<CommitJob>(), 0, 0L);
        lock (_lock)
        {
            while (writes < options.MaxCommit.Writes && bytes < options.MaxCommit.Bytes && _jobs.TryPeek(out var job))
            {
                if (taken.Count > 0 && (job.RunsAlone || taken[0].RunsAlone)) break;
                if (job.IsPreloading && _refusal is null) break;
                taken.Add(_jobs.Dequeue());
                (writes, bytes) = (writes + job.Mutations.Length, bytes + job.Bytes);
            }
            (_writes, _bytes) = (_writes - writes, _bytes - bytes);
        }
        return taken;
    }

    /// <summary>Fails new writes for this reason; null accepts them again. Queued jobs stay.</summary>
    public void Refuse(StoreException? reason)
    {
        lock (_lock) _refusal = reason;
    }

    /// <summary>Fails all new jobs, reads too.</summary>
    public void Close()
    {
        lock (_lock) (_refusal, _isClosed) = (new StoreException("the store is closed") { IsOfDisk = true }, true);
    }

    private StoreException? Overflow(CommitJob job)
    {
        if (_writes == 0 || job.Mutations.IsEmpty) return null;
        var (writes, bytes) = options.MaxQueue;
        if (job.Mutations.Length > writes - _writes) return Full($"{writes} writes (dynamo.storage.queue-writes)");
        return job.Bytes > bytes - _bytes ? Full($"{bytes} bytes (dynamo.storage.queue-bytes, dynamo.memory)") : null;

        static StoreException Full(string limit) => new($"the store's write queue is full: the limit is {limit}");
    }
}
