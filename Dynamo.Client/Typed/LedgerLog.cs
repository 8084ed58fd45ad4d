namespace Dynamo.Client.Typed;

/// <summary>A line that a majority of its primaries may not hold yet.</summary>
/// <param name="Id">The id of its operation.</param>
/// <param name="Line">The bytes of its item.</param>
internal sealed record PendingLine(string Id, ReadOnlyMemory<byte> Line);

/// <summary>The operation log of a document with a ledger. Each applied id is in here, or has its line in the ledger.</summary>
/// <param name="Name">See <see cref="LedgerName"/>.</param>
/// <param name="Count">The number of all operations.</param>
/// <param name="Pending">Oldest first.</param>
/// <param name="Former">The ids from before the document had a ledger, whose lines may be missing.</param>
/// <param name="IsClosed">The document takes no further operation.</param>
internal sealed record LedgerLog(string Name, long Count, IReadOnlyList<PendingLine> Pending, IReadOnlyList<string> Former, bool IsClosed)
{
    // Their lines may never be written, so one call must not look for them all.
    private const int FormerIdsPerCall = 8;

    /// <summary>The former ids whose lines the next call looks for.</summary>
    public IEnumerable<string> DueFormer => Former.Take(FormerIdsPerCall);

    /// <summary>The log of a new ledger.</summary>
    /// <param name="former">The document's log without a ledger. Null: it has none.</param>
    /// <param name="name">The ledger's name.</param>
    public static LedgerLog Converted(OperationLog? former, string name) =>
        new(name, former?.Count ?? 0, [], former?.Latest ?? [], IsClosed: false);

    public bool HasStateOf(LedgerLog? other) => other?.IsClosed == IsClosed && other.Pending.Count == Pending.Count
        && Pending.Zip(other.Pending).All(lines => lines.First.Line.Span.SequenceEqual(lines.Second.Line.Span));

    public LedgerLog With(PendingLine line) => this with { Count = Count + 1, Pending = [.. Pending, line] };

    /// <summary>The former ids that were due and are left go to the end, so that each gets its turn.</summary>
    /// <param name="written">The ids whose lines a majority of primaries has acknowledged.</param>
    public LedgerLog Without(IReadOnlySet<string> written) => this with
    {
        Pending = [.. Pending.Where(line => !written.Contains(line.Id))],
        Former = [.. Former.Skip(FormerIdsPerCall), .. DueFormer.Where(id => !written.Contains(id))],
    };
}
