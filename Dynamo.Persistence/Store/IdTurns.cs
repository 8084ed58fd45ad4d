namespace Dynamo.Persistence.Store;

/// <summary>Runs the operations of each persistence id one after the other. Thread-safe.</summary>
internal sealed class IdTurns
{
    // Completes when the id's last operation has ended.
    private readonly Dictionary<string, Task> _last = [];

    public async Task RunAsync(string id, Func<Task> operation)
    {
        var ended = new TaskCompletionSource();
        Task? previous;
        lock (_last)
        {
            previous = _last.GetValueOrDefault(id);
            _last[id] = ended.Task;
        }
        try
        {
            if (previous is not null) await previous.ConfigureAwait(false);
            await operation().ConfigureAwait(false);
        }
        finally
        {
            lock (_last)
            {
                if (_last[id] == ended.Task) _last.Remove(id);
            }
            ended.SetResult();
        }
    }
}
