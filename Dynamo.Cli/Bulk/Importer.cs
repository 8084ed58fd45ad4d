using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Client.Timing;

namespace Dynamo.Cli.Bulk;

/// <summary>Stores rows by the client's bulk call, so that the last row of a key wins.</summary>
/// <param name="store">
/// Makes one attempt to store a record, with a <see cref="Client.Proxy.LibrarySettings.OnResent"/>; false if it has expired.
/// </param>
internal sealed class Importer(Func<KeyRecord, Action, Task<bool>> store, int inFlight, int maxErrors)
{
    // A record that only its own request has rejected held up none behind it.
    private bool _hasLateRejection;

    public ClientClock Clock { get; init; } = ClientClock.Real;

    /// <summary>How long a record is retried during an overload or outage.</summary>
    public TimeSpan RetryFor { get; init; }

    /// <summary>Sees each record before it is stored, and may throw to stop the import.</summary>
    public Func<KeyRecord, ValueTask>? Admit { get; init; }

    /// <summary>The client that sends plain records in pages, and how it tells them. Null: each record goes alone.</summary>
    public (DynamoClient Client, Func<KeyRecord, BulkWrite?> OverwriteOf)? Pages { get; init; }

    public long Imported { get; private set; }

    public long Expired { get; private set; }

    public long Failed { get; private set; }

    /// <summary>The records with an attempt that may still take effect.</summary>
    public long InDoubt { get; private set; }

    /// <summary>Covers the imported records of all files.</summary>
    public RepeatedKeys Repeated { get; } = new();

    /// <exception cref="InvalidDataException">The file is unreadable from some line on, or too many failed.</exception>
    /// <exception cref="FailedException">The cluster is unavailable.</exception>
    public async Task RunAsync(IAsyncEnumerable<Row> rows, Action<string> warn, CancellationToken cancellation = default)
    {
        var writer = new BulkWriter<RowWrite>(Clock, write => (write.Row.Record?.Key, write.Row.Length), StoreAsync)
        {
            MaxInFlight = inFlight,
            Pages = Pages is var (client, overwriteOf) ? (client, write => overwriteOf(write.Row.Record!)) : null,
            Check = write => Check(write.Row),
            MaxRejections = (int)Math.Max(0, maxErrors - Failed),
            RetryFor = RetryFor,
            GiveUp = (write, error) =>
                new FailedException($"stopped at {write.Row.Place}; it is safe to import again: {error.Message}"),
        };
        var last = default(Place);
        var writes = rows.Select(async (Row row, CancellationToken _) =>
        {
            StopAtMaxErrors();
            if (row.Record is { } record && Admit is { } admit) await admit(record);
            return new RowWrite(row);
        });
        try
        {
            await writer.RunAsync(writes, Report, cancellation);
        }
        catch (Exception e) when (e is InvalidDataException or IOException && last.Number > 0)
        {
            throw new InvalidDataException($"stopped after {last}: {e.Message}", e);
        }

        void Report(RowWrite write, BulkOutcome outcome)
        {
            StopAtMaxErrors();
            last = write.Row.Place;
            Count(write, outcome, warn);
        }
    }

    private void StopAtMaxErrors()
    {
        if (Failed < maxErrors) return;
        var overrun = _hasLateRejection ? "; later records were on their way, and may be stored too" : "";
        throw new InvalidDataException($"{Failed} records failed (--max-errors){overrun}");
    }

    private DynamoException? Check(Row row)
    {
        if (row.Record is not { } record) return new DynamoBadRequestException(row.Error!);
        // Other values are judged by their own requests: one that has expired is not even sent.
        var bytes = record.Values is [{ Data: null, Expires: null } only] ? only.Bytes.Length : 0;
        return Pages?.Client.RefusalOf(record.Key, bytes);
    }

    private async Task StoreAsync(RowWrite write, Doubt doubt)
    {
        try
        {
            write.IsExpired = !await store(write.Row.Record!, doubt.Raise);
        }
        catch (BadRecordException e)
        {
            throw new DynamoBadRequestException(e.Message);
        }
    }

    private void Count(RowWrite write, BulkOutcome outcome, Action<string> warn)
    {
        var row = write.Row;
        if (outcome.IsInDoubt)
        {
            InDoubt++;
            var key = TerminalText.Line($"{row.Record!.Key}");
            warn($"{row.Place}: an unconfirmed attempt may still take effect, also after later writes of the key '{key}'");
        }
        if (outcome.Rejection is { } rejection)
        {
            Failed++;
            _hasLateRejection |= Check(row) is null;
            warn($"{row.Place}: {rejection.Message}");
        }
        else if (write.IsExpired)
        {
            Expired++;
        }
        else
        {
            Imported++;
            Repeated.Add(row.Record!.Key);
        }
    }

    private sealed class RowWrite(Row row)
    {
        public Row Row => row;

        public bool IsExpired { get; set; }
    }
}
