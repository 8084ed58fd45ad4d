namespace Dynamo.Client.Typed;

/// <summary>A conditional put of an operation.</summary>
/// <param name="Basis">The get from which the put was made.</param>
/// <param name="Change">The value after the operation.</param>
/// <param name="Log">The log in that value.</param>
internal sealed record OperationAttempt<T>(GetResult Basis, Change<T> Change, LedgerLog Log)
{
    /// <summary>
    /// Whether nothing has written the key since the basis, so that the put may still take effect. A document with a
    /// ledger is never deleted.
    /// </summary>
    public bool IsUnchanged(Versioned<T> current) => current.IsFound ? current.Context == Basis.Context : !Basis.IsFound;
}
