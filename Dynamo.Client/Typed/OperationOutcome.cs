namespace Dynamo.Client.Typed;

/// <summary>What became of an operation of <see cref="DynamoBucket{T}.UpdateOnceAsync"/>.</summary>
public enum OperationStatus
{
    /// <summary>The value failed the condition, or is closed. This call has written nothing, and never will.</summary>
    Refused,

    /// <summary>This call has applied the change.</summary>
    Applied,

    /// <summary>The log or the ledger has the operation's id: from another call, or from a put of this call that got no response.</summary>
    AlreadyApplied,
}

/// <summary>The result of <see cref="DynamoBucket{T}.UpdateOnceAsync"/>.</summary>
/// <param name="status">What became of the operation.</param>
/// <param name="current">The value that the call wrote, or else the last one that it read.</param>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class OperationOutcome<T>(OperationStatus status, Versioned<T> current)
{
    /// <summary>What became of the operation.</summary>
    public OperationStatus Status { get; } = status;

    /// <summary>The value that the call wrote, or else the last that it read, which may have later operations.</summary>
    public Versioned<T> Current { get; } = current;
}
