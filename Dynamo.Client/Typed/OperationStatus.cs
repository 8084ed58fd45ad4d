namespace Dynamo.Client.Typed;

/// <summary>What became of an operation of <see cref="DynamoLedger{T, TLine}.UpdateOnceAsync"/>.</summary>
public enum OperationStatus
{
    /// <summary>The value failed the condition, or is closed. This call has written nothing, and never will.</summary>
    Refused,

    /// <summary>This call has applied the change.</summary>
    Applied,

    /// <summary>The log or the ledger has the operation's id: from another call, or from a put of this call that got no response.</summary>
    AlreadyApplied,
}
