namespace Dynamo.Client.Typed;

/// <summary>Gets and sets a document's log.</summary>
internal sealed record LogAccess<T>(Func<T, OperationLog?> Get, Func<T, OperationLog, T> Set)
{
    public OperationLog? Of(Versioned<T> document) => document.IsFound ? Get(document.Value) : null;
}
