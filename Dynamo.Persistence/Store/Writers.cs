namespace Dynamo.Persistence.Store;

/// <summary>The writers of one journal in this process. Those of one persistence id take turns. Thread-safe.</summary>
internal sealed class Writers(IRecords records, TimeSpan checkInterval)
{
    // Akka does not tell a journal that an actor has stopped. A writer that was forgotten takes a new epoch.
    private static readonly TimeSpan IdleLimit = TimeSpan.FromMinutes(10);

    // Also the lock of all state.
    private readonly Dictionary<string, Turns> _byId = [];
    private TimeSpan _sweptAt = records.Now;

    public Task AppendAsync(string id, string writerGuid, IReadOnlyList<Append> appends, CancellationToken cancellation)
    {
        lock (_byId)
        {
            var now = records.Now;
            if (now - _sweptAt > IdleLimit) Sweep(now);
            if (!_byId.TryGetValue(id, out var turns)) _byId[id] = turns = new();
            var writer = turns.ByGuid.GetValueOrDefault(writerGuid).Writer
                ?? new(new(records, id), appends[0].First - 1, checkInterval);
            var followsAnother = turns.LastGuid != writerGuid;
            (turns.ByGuid[writerGuid], turns.LastGuid) = ((writer, now), writerGuid);
            return turns.Enqueue(() =>
            {
                if (followsAnother) writer.CheckNextWrite();
                return writer.AppendAsync(appends, cancellation);
            });
        }
    }

    /// <summary>Completes once the writes that have begun have succeeded or failed.</summary>
    public Task WhenIdleAsync(string id) => ForEachAsync(id, _ => Task.CompletedTask);

    /// <inheritdoc cref="Writer.RequireFinalAsync"/>
    public Task RequireFinalAsync(string id, long sequenceNr) =>
        ForEachAsync(id, writer => writer.RequireFinalAsync(sequenceNr));

    private Task ForEachAsync(string id, Func<Writer, Task> action)
    {
        lock (_byId)
        {
            if (!_byId.TryGetValue(id, out var turns)) return Task.CompletedTask;
            Writer[] writers = [.. turns.ByGuid.Values.Select(entry => entry.Writer)];
            return turns.Enqueue(() => Task.WhenAll(writers.Select(action)));
        }
    }

    private void Sweep(TimeSpan now)
    {
        _sweptAt = now;
        foreach (var (id, turns) in _byId.Where(pair => pair.Value.IsIdle))
        {
            foreach (var (guid, (_, usedAt)) in turns.ByGuid)
                if (now - usedAt > IdleLimit) turns.ByGuid.Remove(guid);
            if (turns.ByGuid.Count == 0) _byId.Remove(id);
        }
    }

    private sealed class Turns
    {
        private Task _last = Task.CompletedTask;

        public Dictionary<string, (Writer Writer, TimeSpan UsedAt)> ByGuid { get; } = [];

        public string? LastGuid { get; set; }

        public bool IsIdle => _last.IsCompleted;

        public Task Enqueue(Func<Task> turn) => _last = IsIdle ? turn() : _last.ContinueInline(turn).Unwrap();
    }
}
