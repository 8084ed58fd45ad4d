using System.Collections.Concurrent;
using Dynamo.Client.Timing;

namespace Dynamo.Client.Typed;

/// <summary>
/// This process's latest puts of a ledger's lines. If a majority acknowledges one, the next operation need not write that
/// line again. Thread-safe.
/// </summary>
internal sealed class LinePuts(ClientClock clock)
{
    private const int MaxLines = 256;

    // An older line may have been erased since.
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<DynamoKey, (ReadOnlyMemory<byte> Line, TimeSpan SentAt, Task<bool> IsStored)> _lines = [];

    public void Add(DynamoKey key, ReadOnlyMemory<byte> line, Task<bool> isStored)
    {
        if (_lines.Count >= MaxLines) _lines.Clear();
        _lines[key] = (line, clock.Now, isStored);
    }

    /// <returns>Whether the put of this line is acknowledged. Null: there is none. Only one caller gets it.</returns>
    public Task<bool>? Take(DynamoKey key, ReadOnlyMemory<byte> line) =>
        _lines.TryRemove(key, out var put) && clock.Now - put.SentAt < MaxAge && put.Line.Span.SequenceEqual(line.Span)
            ? put.IsStored : null;
}
