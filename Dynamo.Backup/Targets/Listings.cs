using Dynamo.Backup.Format;

namespace Dynamo.Backup.Targets;

/// <summary>Listings for decisions that delete data. A target's plain listing may be stale, empty or cut short.</summary>
internal static class Listings
{
    /// <summary>About one a second.</summary>
    private const int MaxListings = 30;

    /// <summary>Lists a folder until two successive listings have the same names, and include the expected file.</summary>
    /// <param name="expected">A file that was just written, and so proves that a listing is fresh.</param>
    /// <param name="whyStale">A further test of a listing: returns its flaw, or null.</param>
    /// <exception cref="BackupException">The listing did not settle.</exception>
    public static async Task<IReadOnlyDictionary<string, DateTimeOffset>> SettledAsync(
        this IBackupTarget target, string folder, string expected, Func<IReadOnlySet<string>, Task<string?>>? whyStale,
        CancellationToken cancellation)
    {
        HashSet<string>? previous = null;
        for (var count = 1; ; count++)
        {
            var listing = await target.ListAsync(folder, cancellation);
            var names = listing.Keys.ToHashSet(StringComparer.Ordinal);
            var flaw = !names.Contains(expected) ? "lacks a file that was just written"
                : previous?.SetEquals(names) != true ? "keeps changing"
                : whyStale is null ? null : await whyStale(names);
            if (flaw is null) return listing;
            if (count == MaxListings)
                throw new BackupException($"after {MaxListings} attempts, the target's listing of {folder}/ still {flaw}");
            if (count > 1) await target.PauseAsync(cancellation);
            previous = names;
        }
    }
}
