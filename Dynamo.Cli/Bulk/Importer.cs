using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Bulk;

/// <summary>Stores rows concurrently, but those of one key in order, so that its last row wins.</summary>
/// <param name="store">Stores a record; false if it has expired.</param>
internal sealed class Importer(Func<KeyRecord, Task<bool>> store, int inFlight, int maxErrors)
{
    public long Imported { get; private set; }

    public long Expired { get; private set; }

    public long Failed { get; private set; }

    /// <summary>Covers the imported records of all files.</summary>
    public RepeatedKeys Repeated { get; } = new();

    /// <exception cref="InvalidDataException">The file is unreadable from some line on, or too many failed.</exception>
    /// <exception cref="FailedException">The cluster is unavailable.</exception>
    public async Task RunAsync(IEnumerable<Row> rows, Action<string> warn)
    {
        var window = new WriteWindow<(Row Row, bool IsStored)>(inFlight, end => Count(end.Row, end.IsStored, warn));
        var last = default(Place);
        try
        {
            foreach (var row in rows)
            {
                if (Failed >= maxErrors) throw new InvalidDataException($"{Failed} records failed (--max-errors)");
                last = row.Place;
                await (row.Record is { } record ? window.AddAsync(record.Key, row.Length, () => StoreAsync(row, record))
                    : window.AddAsync((row, false), row.Length));
            }
        }
        catch (Exception e) when (e is InvalidDataException or IOException && last.Number > 0)
        {
            await window.DrainAsync();
            throw new InvalidDataException($"stopped after {last}: {e.Message}", e);
        }
        await window.DrainAsync();
    }

    private async Task<(Row, bool)> StoreAsync(Row row, KeyRecord record)
    {
        try
        {
            return (row, await store(record));
        }
        catch (DynamoException e) when (Retry.IsTransient(e))
        {
            throw new FailedException($"stopped at {row.Place}; it is safe to import again: {e.Message}");
        }
        catch (Exception e) when (e is DynamoException or BadRecordException)
        {
            return (row with { Error = e.Message }, false);
        }
    }

    private void Count(Row row, bool isStored, Action<string> warn)
    {
        if (isStored)
        {
            Imported++;
            Repeated.Add(row.Record!.Key);
        }
        else if (row.Error is null) Expired++;
        else
        {
            Failed++;
            warn($"{row.Place}: {row.Error}");
        }
    }
}
