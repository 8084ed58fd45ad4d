using System.Text.Json.Serialization;

namespace Dynamo.Client.Typed;

/// <summary>
/// The member of a document in which <see cref="DynamoBucket{T}.UpdateOnceAsync"/> remembers its latest operations.
/// </summary>
/// <remarks>
/// Its JSON is <c>{"id":"5c1f0e9a7b3d2c48","count":17,"latest":["order-16","order-17"]}</c>. The log of a
/// <see cref="DynamoLedger{T, TLine}"/> has another format: see docs/use/repeatable-updates.md.
/// </remarks>
[JsonConverter(typeof(OperationLogJsonConverter))]
public sealed class OperationLog
{
    /// <summary>Creates a log, for a codec that reads one.</summary>
    /// <exception cref="ArgumentException">The id is empty, or the count is less than the number of ids.</exception>
    public OperationLog(string id, long count, IReadOnlyList<string> latest)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        ArgumentNullException.ThrowIfNull(latest);
        ArgumentOutOfRangeException.ThrowIfLessThan(count, latest.Count);
        Id = id;
        Count = count;
        Latest = latest;
    }

    internal OperationLog(LedgerLog ledger)
        : this(ledger.Name, ledger.Count, [.. ledger.Former, .. ledger.Pending.Select(line => line.Id)]) => Ledger = ledger;

    /// <summary>
    /// Drawn at random by the first operation, so that a key that was created again has another. With a ledger: the
    /// bucket and the key of its lines.
    /// </summary>
    public string Id { get; }

    /// <summary>The number of all operations so far, including the forgotten ones.</summary>
    public long Count { get; }

    /// <summary>The ids of the latest operations, oldest first.</summary>
    public IReadOnlyList<string> Latest { get; }

    /// <summary>Whether <see cref="DynamoLedger{T, TLine}.CloseAsync"/> has left this document.</summary>
    public bool IsClosed => Ledger?.IsClosed == true;

    internal LedgerLog? Ledger { get; }

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is OperationLog other && other.Id == Id && other.Count == Count
        && other.Latest.SequenceEqual(Latest, StringComparer.Ordinal)
        && (Ledger is null ? other.Ledger is null : Ledger.HasStateOf(other.Ledger));

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Id, Count);

    internal bool Has(string operationId) => Latest.Contains(operationId, StringComparer.Ordinal);

    /// <param name="since">An earlier log of the key. Null: it had none.</param>
    /// <returns>Null: this log has the id of each of its operations since then.</returns>
    internal string? WhyForgotten(OperationLog? since) => WhyForgotten(passed: since?.Id == Id ? Count - since.Count : Count);

    /// <returns>Null: this log has the ids of so many last operations.</returns>
    internal string? WhyForgotten(long passed) =>
        passed > Latest.Count ? $"{passed} operations have passed since, and the log remembers only {Latest.Count}" : null;

    internal OperationLog With(string operationId, int remembers) =>
        new(Id, Count + 1, [.. Latest.TakeLast(remembers - 1), operationId]);
}
