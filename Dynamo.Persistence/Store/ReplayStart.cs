using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Where a replay starts.</summary>
/// <param name="From">The first sequence number wanted.</param>
internal sealed record ReplayStart(long From)
{
    /// <summary>The reader knows that the batch with that number starts here or later, which saves the look back.</summary>
    public long MinStart { get; init; } = 1;

    /// <summary>Deleted events are replayed too, unless their purge has begun.</summary>
    public bool IncludesHidden { get; init; }

    /// <summary>If the log ends before <see cref="From"/>, the reader does not need to know where.</summary>
    public bool IsPoll { get; init; }

    /// <summary>The lowest start of a batch that the replay may need.</summary>
    public long StartIn(Head head) =>
        Math.Max(MinStart, head.EarliestStartOf(Math.Max(From, 1 + (IncludesHidden ? head.PurgedTo : head.Floor))));

    /// <summary>Continues after the end of a batch, unless that is behind.</summary>
    public ReplayStart After(long last) => last < From ? this : this with { From = last + 1, MinStart = last + 1 };
}

/// <summary>The end of a log, up to which all events are final.</summary>
/// <param name="Stored">The head, read after the page.</param>
/// <param name="Highest">The highest sequence number.</param>
/// <param name="Page">The last batches, if they were asked for.</param>
internal sealed record Confirmed(StoredHead Stored, long Highest, LastPage? Page);
