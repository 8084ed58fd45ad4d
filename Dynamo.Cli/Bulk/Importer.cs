using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Bulk;

/// <summary>Stores rows by the client's bulk call, so that the last row of a key wins.</summary>
/// <param name="store">Makes one attempt to store a record; false if it has expired.</param>
internal sealed class Importer(Func<KeyRecord, Task<bool>> store, int inFlight, int maxErrors)
{
    /// <summary>How long a record is retried during an overload or outage.</summary>
    public TimeSpan RetryFor { get; init; }

    public long Imported { get; private set; }

    public long Expired { get; private set; }

    public long Failed { get; private set; }

    /// <summary>Covers the imported records of all files.</summary>
    public RepeatedKeys Repeated { get; } = new();

    /// <exception cref="InvalidDataException">The file is unreadable from some line on, or too many failed.</exception>
    /// <exception cref="FailedException">The cluster is unavailable.</exception>
    public async Task RunAsync(IEnumerable<Row> rows, Action<string> warn, CancellationToken cancellation = default)
    {
        var writer = new BulkWriter<RowWrite>(write => (write.Row.Record?.Key, write.Row.Length), StoreAsync)
        {
            MaxInFlight = inFlight,
            RetryFor = RetryFor,
        };
        var last = default(Place);
        var writes = rows.Select(row =>
        {
            if (Failed >= maxErrors) throw new InvalidDataException($"{Failed} records failed (--max-errors)");
            last = row.Place;
            return new RowWrite(row);
        });
        try
        {
            await writer.RunAsync(writes.ToAsyncEnumerable(), (write, error) => Count(write, error, warn), cancellation);
        }
        catch (Exception e) when (e is InvalidDataException or IOException && last.Number > 0)
        {
            throw new InvalidDataException($"stopped after {last}: {e.Message}", e);
        }
    }

    private async Task StoreAsync(RowWrite write)
    {
        try
        {
            write.IsStored = write.Row.Record is { } record && await store(record);
        }
        catch (BadRecordException e)
        {
            write.Error = e.Message;
        }
    }

    private void Count(RowWrite write, DynamoException? failure, Action<string> warn)
    {
        var row = write.Row;
        if (failure is not null && Retry.IsTransient(failure))
            throw new FailedException($"stopped at {row.Place}; it is safe to import again: {failure.Message}");
        if (write.IsStored)
        {
            Imported++;
            Repeated.Add(row.Record!.Key);
        }
        else if ((failure?.Message ?? write.Error) is not { } error) Expired++;
        else
        {
            Failed++;
            warn($"{row.Place}: {error}");
        }
    }

    private sealed class RowWrite(Row row)
    {
        public Row Row => row;

        public bool IsStored { get; set; }

        public string? Error { get; set; } = row.Error;
    }
}
