using Dynamo.Core.Sessions;

namespace Dynamo.Client.Typed;

/// <summary>Says where a document keeps its <see cref="OperationLog"/>, and how many ids that remembers.</summary>
/// <example><code>
/// var log = new OperationLogMember&lt;Wallet&gt;(w => w.Log, (w, next) => w with { Log = next }, remembers: 1000);
/// </code></example>
/// <typeparam name="T">The type of the documents.</typeparam>
public sealed class OperationLogMember<T>
{
    /// <summary>Describes the member.</summary>
    /// <param name="get">Returns a document's log, or null if it has none yet.</param>
    /// <param name="set">Returns the document with the given log.</param>
    /// <param name="remembers">
    /// The number of ids to keep, from 1. Choose more than a key's operations per second times the longest outage.
    /// </param>
    public OperationLogMember(Func<T, OperationLog?> get, Func<T, OperationLog, T> set, int remembers)
    {
        ArgumentNullException.ThrowIfNull(get);
        ArgumentNullException.ThrowIfNull(set);
        ArgumentOutOfRangeException.ThrowIfLessThan(remembers, 1);
        Access = new(get, set);
        Remembers = remembers;
    }

    /// <summary>The number of ids that the log keeps.</summary>
    public int Remembers { get; }

    /// <summary>
    /// The cluster's <c>dynamo.tombstones.grace</c>, which a client cannot read. Set it if the cluster's is below the
    /// default of one minute. After this time, a key that is missing may have been written and deleted.
    /// </summary>
    public TimeSpan TombstoneGrace { get; init; } = SeenKey.UntilForgotten;

    internal LogAccess<T> Access { get; }
}

/// <summary>Gets and sets a document's log.</summary>
internal sealed record LogAccess<T>(Func<T, OperationLog?> Get, Func<T, OperationLog, T> Set)
{
    public OperationLog? Of(Versioned<T> document) => document.IsFound ? Get(document.Value) : null;
}
