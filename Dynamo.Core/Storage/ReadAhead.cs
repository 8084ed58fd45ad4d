using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>A point read of a record, or of its digest alone.</summary>
internal readonly record struct KeyRead(RecordKey Key, bool IsDigestOnly = false);

/// <summary>Lets background work that reads key by key keep several disk reads in flight.</summary>
internal static class ReadAhead
{
    /// <summary>The reads that one background job has in flight. Requests queue behind no more than these.</summary>
    public const int Window = 16;

    /// <summary>Yields the items, and preloads each window of them before its first, so a loop may end early.</summary>
    /// <param name="readOf">The read that the loop makes for an item; null: none.</param>
    public static IEnumerable<T> Preloading<T>(this IStorageEngine engine, IEnumerable<T> items, Func<T, KeyRead?> readOf) =>
        InWindows(engine, items, window => engine.Preload([.. window.Select(readOf).OfType<KeyRead>()]));

    /// <summary>Like <see cref="Preloading"/>, for a loop that scans the summaries of each range.</summary>
    public static IEnumerable<(Token First, Token Last)> PreloadingSummaries(
        this IStorageEngine engine, IEnumerable<(Token First, Token Last)> ranges) =>
        InWindows(engine, ranges, engine.PreloadSummaries);

    private static IEnumerable<T> InWindows<T>(IStorageEngine engine, IEnumerable<T> items, Action<T[]> preload)
    {
        foreach (var window in items.Chunk(Window))
        {
            if (engine.HasSlowReads) preload(window);
            foreach (var item in window) yield return item;
        }
    }
}
