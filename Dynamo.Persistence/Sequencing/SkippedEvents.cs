using System.Diagnostics.Metrics;
using Dynamo.Client.Telemetry;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>Counts the events that one query could no longer read, and warns of them at a bounded rate.</summary>
internal sealed class SkippedEvents(IRecords records, string? tag)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private static readonly Counter<long> Metric = MeasuredRequest.Meter.CreateCounter<long>(
        "dynamo.persistence.skipped_events", "{event}", "Events that a query has skipped, because they were purged or lost.");

    private long _unreported;
    private Placed _first;
    private TimeSpan? _warnedAt;

    /// <summary>The number of events that the warnings have covered.</summary>
    public long Reported { get; private set; }

    public void Add(Placed placed)
    {
        if (_unreported++ == 0) _first = placed;
        Metric.Add(1, new KeyValuePair<string, object?>("bucket", records.Layout.Bucket));
    }

    public void WarnIfDue()
    {
        if (_warnedAt is not { } last || records.Now - last >= WarningInterval) Warn();
    }

    public void Warn()
    {
        if (_unreported == 0) return;
        var query = tag is null ? "a query of all events" : $"a query by the tag '{tag}'";
        records.Warn(
            $"{query} has skipped {_unreported} events that were purged, or given up by a restore or repair. The first is "
            + $"event {_first.Pointer.SequenceNr} of '{_first.Pointer.Id}' at offset {_first.Offset}");
        Reported += _unreported;
        _unreported = 0;
        _warnedAt = records.Now;
    }
}
