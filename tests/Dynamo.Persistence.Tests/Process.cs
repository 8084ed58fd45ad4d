using Akka.Persistence;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Tests;

/// <summary>The journal of one process without Akka, for one id. Its events and snapshots are characters.</summary>
internal sealed class Process
{
    public static readonly TimeSpan PurgeDelay = TimeSpan.FromMinutes(10);

    public Process(FlakyRecords records, string id = "a", TimeSpan? purgeDelay = null, ModelFeed? feed = null)
    {
        var admission = new OperationAdmission();
        Log = new(records, id);
        Snapshots = new(records, valueBytes: 1024);
        Writers = new(records, admission);
        Deletions = new(records, Snapshots, admission, purgeDelay ?? PurgeDelay);
        Purger = new(records, Snapshots, purgeDelay ?? PurgeDelay, new PurgeGate(records, feed ?? new(records, new(1))));
    }

    public EventLog Log { get; }

    public Snapshots Snapshots { get; }

    public Writers Writers { get; }

    public Deletions Deletions { get; }

    public Purger Purger { get; }

    public Task DeleteAsync(long to) => Deletions.DeleteEventsAsync(Log.Id, to, Task.CompletedTask);

    public async Task<(long Highest, List<ReplayPage> Pages)> ReplayAsync(long from, SnapshotSelectionCriteria? criteria = null)
    {
        var recovery = new ActorRecovery(Log, Snapshots, criteria);
        var (head, highest, _) = await recovery.ConfirmAsync(from - 1);
        Writers.Recovered(Log.Id, head);
        return (highest, await recovery.ReplayAsync(from, highest).Select(replayed => replayed.Page).ToListAsync());
    }

    /// <param name="criteria">Null: the latest snapshot.</param>
    /// <param name="meanwhile">Runs between the load of the snapshot and the replay.</param>
    /// <returns>The snapshot's manifest, and then the first byte of each batch.</returns>
    public async Task<string> RecoverAsync(SnapshotSelectionCriteria? criteria = null, Func<Task>? meanwhile = null)
    {
        criteria ??= SnapshotSelectionCriteria.Latest;
        var snapshot = await Snapshots.LoadAsync(Log.Id, criteria);
        var (after, state) = (snapshot?.Name.SequenceNr ?? 0, snapshot?.Payload.Manifest ?? "");
        if (meanwhile is not null) await meanwhile();
        var (_, pages) = await ReplayAsync(after + 1, criteria);
        foreach (var page in pages)
            state += string.Concat(page.Batches.Select(batch => (char)batch.Events.Span[0]));
        return state;
    }
}
