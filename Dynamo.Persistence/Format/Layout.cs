using System.Globalization;
using System.Text;
using Dynamo.Client;

namespace Dynamo.Persistence.Format;

/// <summary>The keys of a journal's bucket. They are permanent: see docs/internals/formats.md.</summary>
internal sealed record Layout(string Bucket)
{
    public const long SegmentLength = 100_000;
    public const string EventsPrefix = "events ";
    public const string IdPrefix = "id ";
    public const string RetiredPrefix = "retired ";
    public const string OrderPrefix = "order ";
    public const string HeadSort = "head";
    public const string NoteSort = "note";

    private const string BlockedKey = "blocked ids";

    /// <summary>Begins the keys of heads and batches: <see cref="EventsPrefix"/> or <see cref="OrderPrefix"/>.</summary>
    public string LogPrefix { get; init; } = EventsPrefix;

    public DynamoKey Heartbeat => new("sequencer", Bucket);

    public DynamoKey Marker => new("format", Bucket);

    /// <summary>The queue of <see cref="PurgeTask"/>s.</summary>
    public DynamoKey Purges => new("purges", Bucket);

    /// <summary>The queue of <see cref="Format.HeldPurge"/>s.</summary>
    public DynamoKey HeldPurges => new("held purges", Bucket);

    /// <summary>The <see cref="OrderCuts"/>.</summary>
    public DynamoKey Cuts => new("cuts", Bucket);

    /// <summary>A copy of the last heartbeat of an order that was retired.</summary>
    public DynamoKey RetiredOrder => new("retired order", Bucket);

    /// <summary>Selects every <see cref="BlockedId"/>.</summary>
    public DynamoQuery BlockedIds => new(new DynamoKey(BlockedKey, Bucket)) { From = IdPrefix, To = "id!" };

    public static long SegmentOf(long sequenceNr) => sequenceNr / SegmentLength;

    /// <summary>Selects the items whose sort keys begin with a sequence number within the inclusive bounds.</summary>
    public static DynamoQuery Range(DynamoKey collection, long from, long to) =>
        new(collection) { From = $"{Math.Max(0, from):D19}", To = $"{to:D19}~" };

    /// <summary>The persistence id in a key of <see cref="Id"/> or <see cref="Segment"/>, or null.</summary>
    public static string? IdIn(DynamoKey key)
    {
        var text = Encoding.UTF8.GetString(key.Bytes.Span);
        if (text.StartsWith(IdPrefix, StringComparison.Ordinal)) return text[IdPrefix.Length..];
        return text.StartsWith(EventsPrefix, StringComparison.Ordinal) ? text.Split(' ', 3).ElementAtOrDefault(2) : null;
    }

    public static string IdOfPurge(DynamoItem task) => Encoding.UTF8.GetString(task.Sort.Bytes.Span).Split(' ', 2)[^1];

    public static string IdOfMarker(DynamoItem marker) =>
        Encoding.UTF8.GetString(marker.Sort.Bytes.Span)[IdPrefix.Length..];

    public static long TicksOfPurge(DynamoItem task) =>
        long.TryParse(task.Sort.ToString().Split(' ')[0], CultureInfo.InvariantCulture, out var ticks) ? ticks
        : throw new InvalidDataException($"{task.Key} is not the key of a purge");

    public DynamoKey Id(string id) => new(IdPrefix + id, Bucket);

    /// <summary>The marker of an id whose new events get no offsets.</summary>
    public DynamoKey BlockedId(string id) => new(BlockedKey, Bucket) { Sort = IdPrefix + id };

    public DynamoKey Segment(string id, long segment) => new($"{LogPrefix}{segment} {id}", Bucket);

    /// <summary>The head shares a partition with the first segment, so that a backup copies both together.</summary>
    public DynamoKey HeadOf(string id) => Segment(id, 0) with { Sort = HeadSort };

    public DynamoKey NoteOf(string id) => Segment(id, 0) with { Sort = NoteSort };

    public DynamoKey Purge(long dueTicks, string id) => Purges with { Sort = $"{dueTicks:D19} {id}" };

    public DynamoKey HeldPurge(long dueTicks, string id) => HeldPurges with { Sort = $"{dueTicks:D19} {id}" };

    public DynamoKey KeyOf(string id, Batch batch) => KeyOf(id, batch.First, batch.Epoch);

    public DynamoKey KeyOf(string id, long first, long epoch) =>
        Segment(id, SegmentOf(first)) with { Sort = $"{first:D19} {epoch}" };

    public DynamoKey ProgressOf(string id) => new($"progress {id}", Bucket);

    public DynamoKey Snapshots(string id) => new($"snapshots {id}", Bucket);

    public DynamoKey Snapshot(string id, SnapshotName name) => Snapshots(id) with { Sort = $"{name}" };

    /// <summary>The root of a deleted snapshot, outside every <see cref="Range"/>.</summary>
    public DynamoKey Retired(string id, SnapshotName name) => Snapshots(id) with { Sort = $"{RetiredPrefix}{name}" };

    public DynamoKey Parts(string id) => new($"parts {id}", Bucket);

    public DynamoKey Part(string id, SnapshotName name, ulong hash, int index) =>
        Parts(id) with { Sort = $"{name} {hash:x16} {index}" };
}

/// <summary>The start of the sort keys of a snapshot and its parts.</summary>
internal readonly record struct SnapshotName(long SequenceNr, long Ticks)
{
    public static SnapshotName Of(DynamoItem item) =>
        item.Sort.ToString().Replace(Layout.RetiredPrefix, "", StringComparison.Ordinal).Split(' ')
            is [var first, var second, ..]
        && long.TryParse(first, CultureInfo.InvariantCulture, out var sequenceNr)
        && long.TryParse(second, CultureInfo.InvariantCulture, out var ticks)
            ? new(sequenceNr, ticks)
            : throw new InvalidDataException($"{item.Key} is not the key of a snapshot");

    public override string ToString() => $"{SequenceNr:D19} {Ticks:D19}";
}
