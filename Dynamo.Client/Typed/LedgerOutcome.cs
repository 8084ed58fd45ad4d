using System.Diagnostics.CodeAnalysis;

namespace Dynamo.Client.Typed;

/// <summary>The result of <see cref="DynamoLedger{T, TLine}.UpdateOnceAsync"/>.</summary>
/// <param name="status">What became of the operation.</param>
/// <param name="current">The document that the call wrote, or else the last one that it read.</param>
/// <param name="hasLine">Whether the operation has a line.</param>
/// <param name="line">That line.</param>
/// <typeparam name="T">The type of the document.</typeparam>
/// <typeparam name="TLine">The type of the lines.</typeparam>
public sealed class LedgerOutcome<T, TLine>(OperationStatus status, Versioned<T> current, bool hasLine, TLine? line)
{
    /// <summary>What became of the operation.</summary>
    public OperationStatus Status { get; } = status;

    /// <summary>The document that the call wrote, or else the last that it read, which may have later operations.</summary>
    public Versioned<T> Current { get; } = current;

    /// <summary>False: the operation was refused, or was applied without a line before the document had a ledger.</summary>
    [MemberNotNullWhen(true, nameof(Line))]
    public bool HasLine { get; } = hasLine;

    /// <summary>The line that this call or an earlier one has stored; the default if there is none.</summary>
    public TLine? Line { get; } = line;
}

/// <summary>One operation of a ledger.</summary>
/// <param name="Id">The operation's id, which is also the sort key of its item.</param>
/// <param name="Value">The line that its change has made.</param>
/// <typeparam name="TLine">The type of the lines.</typeparam>
public sealed record LedgerLine<TLine>(string Id, TLine Value);
