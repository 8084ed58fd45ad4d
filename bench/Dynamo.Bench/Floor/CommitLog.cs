namespace Dynamo.Bench.Floor;

/// <summary>One thread that commits to RocksDB. Records that arrive during a sync form the next batch.</summary>
internal sealed class CommitLog : IDisposable
{
    private readonly BareRocksDb _rocksDb;
    private readonly Lock _gate = new();
    private readonly AutoResetEvent _arrived = new(initialState: false);
    private readonly Action<IReadOnlyList<Action>> _committed;
    private MemoryStream _records = new();
    private List<Action> _waiting = [];

    /// <param name="committed">Called on the log's thread with the callbacks of the batch that was just synced.</param>
    public CommitLog(Action<IReadOnlyList<Action>> committed, BareRocksDb rocksDb)
    {
        (_committed, _rocksDb) = (committed, rocksDb);
        new Thread(Run) { IsBackground = true, Name = "commit" }.Start();
    }

    public void Append(ReadOnlySpan<byte> records, Action whenSynced)
    {
        lock (_gate)
        {
            _records.Write(records);
            _waiting.Add(whenSynced);
        }
        _arrived.Set();
    }

    public void Dispose() => _arrived.Dispose();

    private void Run()
    {
        var (records, waiting) = (new MemoryStream(), new List<Action>());
        while (true)
        {
            _arrived.WaitOne();
            lock (_gate) (records, _records, waiting, _waiting) = (_records, records, _waiting, waiting);
            if (waiting.Count == 0) continue;
            _rocksDb.Commit(records.GetBuffer().AsSpan(0, (int)records.Length));
            _committed(waiting);
            records.SetLength(0);
            waiting.Clear();
        }
    }
}
