using System.Globalization;
using System.Text;

namespace Dynamo.Persistence;

/// <summary>The options of <see cref="DynamoJournalAdmin.RepairAsync"/>.</summary>
public sealed class DynamoRepairOptions
{
    /// <summary>The id to repair; null: all ids.</summary>
    public string? PersistenceId { get; init; }

    /// <summary>Only reports what a repair would give up.</summary>
    public bool DryRun { get; init; }

    /// <summary>
    /// The actors' snapshot store, which must be one of this package. Null: the default snapshot store, as long as it
    /// agrees with the snapshots in the journal's own bucket and in the other configured stores.
    /// </summary>
    public string? SnapshotPluginId { get; init; }

    /// <summary>
    /// For actors with another snapshot store: gives the sequence number of an id's latest snapshot, or 0 if it has none.
    /// A number that is too low hides events that the actor could have kept.
    /// </summary>
    public Func<string, Task<long>>? SnapshotSequenceNrOf { get; init; }
}

/// <summary>A persistence id that has lost events.</summary>
public sealed class DynamoRepairedActor
{
    internal DynamoRepairedActor(string persistenceId, long keptTo, long highest, IReadOnlyList<(long, long)> missing)
    {
        PersistenceId = persistenceId;
        KeptTo = keptTo;
        HighestSequenceNr = highest;
        Missing = missing;
    }

    /// <summary>The persistence id.</summary>
    public string PersistenceId { get; }

    /// <summary>The actor recovers its state as of this number. The later ones up to the highest are given up.</summary>
    public long KeptTo { get; }

    /// <summary>The actor's next event follows this number.</summary>
    public long HighestSequenceNr { get; }

    /// <summary>The sequence numbers that the store lacks, with inclusive bounds.</summary>
    public IReadOnlyList<(long First, long Last)> Missing { get; }

    /// <summary>One line for an operator.</summary>
    public override string ToString()
    {
        var missing = string.Join(", ", Missing.Select(range => $"{range.First} to {range.Last}"));
        var loss = KeptTo < HighestSequenceNr ? $"gives up events {KeptTo + 1} to {HighestSequenceNr}" : "keeps its state";
        return $"'{PersistenceId}' lacks events {missing}, and {loss}";
    }
}

/// <summary>What a repair has given up, or would give up.</summary>
public sealed class DynamoRepairReport
{
    internal DynamoRepairReport(bool isDryRun, IReadOnlyList<DynamoRepairedActor> actors, IReadOnlyDictionary<string, Exception> failures)
    {
        IsDryRun = isDryRun;
        Actors = actors;
        Failures = failures;
    }

    /// <summary>Nothing was changed.</summary>
    public bool IsDryRun { get; }

    /// <summary>The ids that have lost events, in ordinal order.</summary>
    public IReadOnlyList<DynamoRepairedActor> Actors { get; }

    /// <summary>The ids whose repair has failed, each with the cause. Repeat the call to finish them.</summary>
    public IReadOnlyDictionary<string, Exception> Failures { get; }

    /// <summary>The report for an operator, with one line for each id.</summary>
    public override string ToString()
    {
        var text = new StringBuilder(IsDryRun ? "Dry run. " : "");
        text.Append(CultureInfo.InvariantCulture, $"Persistence ids that have lost events: {Actors.Count}.");
        foreach (var actor in Actors) text.AppendLine().Append(actor);
        foreach (var (id, cause) in Failures)
            text.AppendLine().Append(CultureInfo.InvariantCulture, $"'{id}' has failed, so repeat the call: {cause.Message}");
        if (Actors.Count == 0) return text.ToString();
        if (IsDryRun)
            text.AppendLine().Append("Give the lost site up before the repair, or the missing events may still arrive.");
        return text.AppendLine().Append("Projections may already have the events that are given up.").ToString();
    }
}
