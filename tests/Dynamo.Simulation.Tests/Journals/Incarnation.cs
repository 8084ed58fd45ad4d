using Akka.Pattern;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>One life of an <see cref="Entity"/>.</summary>
internal sealed record Incarnation(JournalHistory History, bool LoadsSnapshot)
{
    private readonly int _snapshotsAtStart = History.SavedSnapshots;
    private readonly double _began = History.Now();

    /// <summary>It saves a snapshot every few steps, and then deletes all events that the snapshot covers.</summary>
    public bool IsCompacting { get; init; }

    /// <summary>Its cluster was restored from a backup.</summary>
    public bool IsRestored { get; init; }

    /// <summary>The purges of its journal wait so briefly that they can overtake a recovery or a backup.</summary>
    public bool HasQuickPurges { get; init; }

    /// <summary>Its recovery has refused to skip purged events, whose snapshot came too late for it.</summary>
    public bool IsOvertaken => HasQuickPurges && (IsRestored || History.SavedSnapshots > _snapshotsAtStart)
        && Failure?.Message.EndsWith("lacks the snapshot that covered them", StringComparison.Ordinal) == true;

    public bool HasRecovered { get; set; }

    public bool HasPersisted { get; set; }

    public bool HasStopped { get; set; }

    public Exception? Failure { get; private set; }

    /// <summary>True for the errors that faults and other writers may cause.</summary>
    public static bool IsExpected(Exception cause) =>
        cause is (DynamoException and not DynamoBadRequestException) or OpenCircuitException or RecoveryTimedOutException
        || cause.Message.StartsWith("conflict in", StringComparison.Ordinal);

    public void Fail(Exception cause)
    {
        Failure = cause;
        if (IsMiss(cause) && !IsOvertaken) History.RequireFound(holds: false, _began, Describe);
        else History.Require(IsExpected(cause) || IsOvertaken, Describe);

        string Describe() => $"or a write fails with {cause.GetType().Name}: {cause.Message}";
    }

    /// <summary>True if a read has not found an event.</summary>
    public static bool IsMiss(Exception cause) =>
        cause is InvalidDataException && cause.Message.Contains("missing from the bucket", StringComparison.Ordinal);
}
