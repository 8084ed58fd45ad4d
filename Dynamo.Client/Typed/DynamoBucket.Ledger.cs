namespace Dynamo.Client.Typed;

public sealed partial class DynamoBucket<T>
{
    /// <summary>A document with a ledger, whose <c>UpdateOnceAsync</c> changes both together and exactly once.</summary>
    /// <remarks>It sends no request, and may be called for each operation. See docs/use/ledger.md.</remarks>
    /// <param name="key">The document's key. The bucket must be linearizable.</param>
    /// <param name="lines">
    /// An ordinary bucket. The lines are in the collection that the document's log names, or else in a new one that is
    /// named after the document.
    /// </param>
    /// <param name="getLog">Returns a document's log, or null if it has none yet.</param>
    /// <param name="setLog">Returns the document with the given log.</param>
    /// <typeparam name="TLine">The type of the lines.</typeparam>
    public DynamoLedger<T, TLine> Ledger<TLine>(
        string key, DynamoBucket<TLine> lines, Func<T, OperationLog?> getLog, Func<T, OperationLog, T> setLog) =>
        new(RequireLinearizable(), NotNull.Of(key), NotNull.Of(lines), new(NotNull.Of(getLog), NotNull.Of(setLog)));

    /// <summary>As far as this view and its client know.</summary>
    internal bool IsLinearizable => RequiresLinearizable || _client.IsLinearizable(Name);
}
