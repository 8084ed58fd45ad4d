using System.Globalization;

namespace Dynamo.Core.Indexes;

/// <summary>The state of a secondary index.</summary>
public enum IndexState
{
    /// <summary>It is incomplete, so lookups wait and then fail.</summary>
    Building,

    /// <summary>It was caught up within the last 30 seconds.</summary>
    Current,

    /// <summary>It lacks the writes of the last 30 seconds or more, so a lookup first catches up.</summary>
    Behind,
}

/// <summary>
/// A follower's saved position. The cursor is the stored value, and the rest is its content type. A checkpoint
/// without a content type is complete.
/// </summary>
/// <param name="Origin">See <see cref="IndexBucket.OriginOf"/>; null: saved by 0.8.0.</param>
/// <param name="KeysRead">The progress of the first build; null: the index is complete.</param>
/// <param name="CaughtUpMs">The time of the last caught-up page, in milliseconds since 1970; null: unknown.</param>
internal sealed record IndexCheckpoint(string Cursor, string? Origin, long? KeysRead, long? CaughtUpMs = null)
{
    // An idle follower saves its checkpoint within 20 seconds.
    private const long OverdueAfterMs = 20_000;
    private const long BehindAfterMs = 30_000;

    /// <summary>The time between two saves.</summary>
    public static TimeSpan SaveInterval(bool hasChanges) => TimeSpan.FromSeconds(hasChanges ? 1 : 15);

    /// <summary>The <see cref="BucketFill.Version"/> that the follower knew; null: saved by 0.9.0, and valid for any.</summary>
    public long? Fill { get; init; }

    /// <summary>For the owner of slices: the version of <see cref="IndexGeneration.BuiltRegister"/>. It is not saved.</summary>
    public long Build { get; init; }

    public bool IsComplete => KeysRead is null;

    public string ContentType => $"text/plain; origin={Origin}"
        + (KeysRead is null ? "" : $"; building={KeysRead}") + (CaughtUpMs is null ? "" : $"; caught-up={CaughtUpMs}")
        + (Fill is null ? "" : $"; fill={Fill}");

    public static IndexCheckpoint Parse(string cursor, string? contentType)
    {
        var parameters = (contentType ?? "").Split("; ");
        return new(cursor, Text("origin="), Number("building="), Number("caught-up=")) { Fill = Number("fill=") };

        string? Text(string start) =>
            Array.Find(parameters, p => p.StartsWith(start, StringComparison.Ordinal))?[start.Length..];

        long? Number(string start) => long.TryParse(Text(start), NumberStyles.None, null, out var number) ? number : null;
    }

    /// <summary>The most advanced of concurrently saved checkpoints; null: none is of this origin.</summary>
    public static IndexCheckpoint? Best(IEnumerable<IndexCheckpoint> saved, string origin) => saved
        .Where(one => (one.Origin ?? origin) == origin).MaxBy(one => (one.IsComplete, one.KeysRead, one.CaughtUpMs));

    /// <summary>
    /// Whether a follower must start again from the stored checkpoint: the one that it has built on was deleted, and perhaps
    /// entries with it, or another follower has finished the build.
    /// </summary>
    /// <param name="basis">The checkpoint that the follower last read or saved.</param>
    public static bool Invalidates(IndexCheckpoint? stored, IndexCheckpoint? basis) =>
        basis is null ? stored is { IsComplete: true } : stored?.IsComplete != basis.IsComplete;

    public IndexCheckpoint After(string cursor, int keys, bool isCaughtUp, long nowMs) =>
        isCaughtUp ? this with { Cursor = cursor, KeysRead = null, CaughtUpMs = nowMs }
        : this with { Cursor = cursor, KeysRead = KeysRead + keys };

    /// <summary>A fill of the bucket makes the index incomplete again. Its cursor stays valid.</summary>
    public IndexCheckpoint Under(long fill, bool isFilling) =>
        isFilling || Fill < fill ? this with { KeysRead = KeysRead ?? 0, CaughtUpMs = null } : this;

    public bool IsOfBuild(IndexCheckpoint other) => (Origin, Fill, Build) == (other.Origin, other.Fill, other.Build);

    public long? LagMs(long nowMs) => CaughtUpMs is { } at ? Math.Max(0, nowMs - at) : null;

    /// <summary>
    /// Whether this position must be saved at once. If an owner's restart has kept a regular save from advancing the
    /// checkpoint, the index would look behind before the next one.
    /// </summary>
    public bool IsOverdueAfter(IndexCheckpoint? saved, long nowMs)
    {
        if (saved?.CaughtUpMs is not { } savedMs || CaughtUpMs is not { } ownMs) return false;
        return ownMs > savedMs && nowMs - savedMs > OverdueAfterMs;
    }

    /// <summary>Whether an index that was caught up at that time is still current.</summary>
    public static bool IsRecent(long caughtUpMs, long nowMs) => nowMs - caughtUpMs <= BehindAfterMs;

    public IndexState StateAt(long nowMs)
    {
        if (!IsComplete) return IndexState.Building;
        return CaughtUpMs is not { } at || IsRecent(at, nowMs) ? IndexState.Current : IndexState.Behind;
    }
}
