using System.Text.Json.Serialization;

namespace Dynamo.Client.Typed;

/// <summary>The member of a document in which its <see cref="DynamoLedger{T, TLine}"/> keeps its latest operations.</summary>
/// <remarks>
/// Releases up to 0.15.0 also stored logs without a ledger, which the first call of a ledger converts. See
/// docs/use/ledger.md.
/// </remarks>
[JsonConverter(typeof(OperationLogJsonConverter))]
public sealed class OperationLog
{
    /// <summary>Creates a log without a ledger, for a codec that reads one.</summary>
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

    /// <summary>The bucket of the lines, a slash, and the key of their collection. Without a ledger: a random text.</summary>
    public string Id { get; }

    /// <summary>The number of all operations so far.</summary>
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
}
