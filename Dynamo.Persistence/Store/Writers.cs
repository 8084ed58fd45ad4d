using System.Runtime.CompilerServices;

namespace Dynamo.Persistence.Store;

/// <summary>The writers of one journal in this process. Those of one persistence id take turns. Thread-safe.</summary>
internal sealed class Writers(IRecords records, OperationAdmission admission)
{
    // A writer that was forgotten takes a new epoch.
    private readonly IdleCache<(string Id, string Guid), Writer> _writers = new(records);
    private readonly IdleCache<string, StrongBox<StoredHead?>> _recoveredHeads = new(records);
    private readonly IdTurns _turns = new();

    public Task AppendAsync(string id, string writerGuid, IReadOnlyList<Append> appends, CancellationToken cancellation)
    {
        var writer = _writers.GetOrAdd(
            (id, writerGuid),
            () => new(new(records, id), appends[0].First - 1, Interlocked.Exchange(ref HeadOf(id).Value, null)));
        return _turns.RunAsync(id, () => admission.RunAsync(() => writer.AppendAsync(appends, cancellation)));
    }

    /// <summary>Keeps the head that a recovery has read, for the claim of the id's next writer.</summary>
    public void Recovered(string id, StoredHead head) => HeadOf(id).Value = head;

    /// <summary>Completes once the writes that have begun have succeeded or failed.</summary>
    public Task WhenIdleAsync(string id) => _turns.RunAsync(id, () => Task.CompletedTask);

    private StrongBox<StoredHead?> HeadOf(string id) => _recoveredHeads.GetOrAdd(id, () => new());
}
