using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>A place in a store's <see cref="IKeyLog"/>.</summary>
/// <param name="Log">Differs after each break of the log.</param>
internal readonly record struct LogPlace(ulong Log, long Commit);

/// <summary>
/// The keys of the own records that recent commits have changed or removed, in memory. A restart, a recovery or an overflow
/// breaks it. Dropped ranges are not in it. Thread-safe.
/// </summary>
internal interface IKeyLog
{
    /// <summary>Starts the log, unless it runs.</summary>
    /// <param name="id">Names a new log. Not 0.</param>
    /// <returns>A place that each later snapshot includes.</returns>
    Task<LogPlace> KeepAsync(ulong id);

    void Stop();

    /// <returns>Each key once, in the order of the store. Null: the log is broken since that place.</returns>
    StorageKey[]? KeysAfter(LogPlace place);
}
