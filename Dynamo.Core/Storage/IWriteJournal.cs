using Dynamo.Core.Versioning;

namespace Dynamo.Core.Storage;

/// <summary>A write that this store has coordinated.</summary>
internal readonly record struct JournalEntry(RecordKey Key, Dot Dot);

/// <param name="End">The position of the next page.</param>
/// <param name="HasHole">Entries before <paramref name="End"/> were trimmed or lost.</param>
internal sealed record JournalPage(IReadOnlyList<JournalEntry> Entries, long End, bool HasHole);

/// <summary>The writes that linked data centres still need, in commit order. Positions count bytes.</summary>
internal interface IWriteJournal
{
    /// <summary>Off when a store opens. A change holds for the writes that are submitted afterwards.</summary>
    bool IsOn { get; set; }

    /// <summary>The position after the last committed entry. It goes back if the store loses commits.</summary>
    long Head { get; }

    /// <summary>Reads whole commits, until the page has at least <paramref name="entries"/> entries.</summary>
    JournalPage Read(long position, int entries);

    Task TrimAsync(long position);
}
