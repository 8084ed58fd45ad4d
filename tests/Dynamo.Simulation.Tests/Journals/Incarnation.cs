using Akka.Pattern;
using Akka.Persistence;
using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>One life of an <see cref="Entity"/>.</summary>
/// <param name="AcksAreFinal">It is the only writer, or its journal checks each write.</param>
internal sealed record Incarnation(JournalHistory History, bool LoadsSnapshot, bool AcksAreFinal)
{
    /// <summary>It saves a snapshot every few steps, and then deletes all events that the snapshot covers.</summary>
    public bool IsCompacting { get; init; }

    /// <summary>Its cluster was restored from a backup.</summary>
    public bool IsRestored { get; init; }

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
        History.Require(IsExpected(cause), () => $"or a write fails with {cause.GetType().Name}: {cause.Message}");
    }
}
