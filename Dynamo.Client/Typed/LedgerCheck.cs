namespace Dynamo.Client.Typed;

/// <summary>The result of <see cref="DynamoLedger{T, TLine}.CheckAsync"/>.</summary>
public sealed class LedgerCheck
{
    internal LedgerCheck(long operations, long lines) => (Operations, Lines) = (operations, lines);

    /// <summary>The operations that the document has counted.</summary>
    public long Operations { get; }

    /// <summary>The lines in the ledger, with those that are still pending in the document.</summary>
    public long Lines { get; }

    /// <summary>Each operation has its line, and no line lacks its operation.</summary>
    public bool Agrees => Operations == Lines;

    /// <summary>Both numbers, in words.</summary>
    public override string ToString() => $"{Operations} operations, {Lines} lines";
}
