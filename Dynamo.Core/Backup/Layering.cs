namespace Dynamo.Core.Backup;

/// <summary>
/// Bounds a partition's layers in a backup: a base, and deltas with the records that have changed since. All sizes are
/// bytes before compression.
/// </summary>
internal static class Layering
{
    public const int MaxDeltas = 8;

    // Partitions differ in their longest chain, so that they do not all merge their deltas in the same night.
    private const int Staggers = 5;

    // A restore reads at most this much more than a full backup has.
    private const double MinOverhead = 0.25, MaxOverhead = 0.5;

    // Partitions must not all get their new base in the same night, so each has its own limit between these.
    private const int MinBaseDays = 20, MaxBaseDays = 30;

    /// <summary>
    /// Whether a new backup may have deltas over a base. The layers beneath a delta still hold the values that were
    /// deleted or replaced, so this bounds how long new backups keep those.
    /// </summary>
    public static bool AllowsDeltas(int partition, TimeSpan baseAge) =>
        baseAge.TotalDays < MinBaseDays + (Spread(partition) * (MaxBaseDays - MinBaseDays));

    /// <summary>The number of layers that stay beneath a new delta, which takes in the changes of the others.</summary>
    /// <param name="layers">The previous backup's, base first.</param>
    public static int Kept(int partition, IReadOnlyList<long> layers) =>
        layers.Count <= MaxDeltas - (partition % Staggers) ? layers.Count
        // Merging deltas of like size rewrites each change only a few times.
        : Enumerable.Range(1, layers.Count - 2)
            .FirstOrDefault(delta => layers[delta] <= layers.Skip(delta + 1).Sum(), layers.Count - 2);

    /// <summary>Whether to store a delta, and not a new base.</summary>
    /// <param name="beneath">The size of the layers that the delta needs.</param>
    /// <param name="whole">The size of a new base.</param>
    public static bool PaysOff(int partition, long beneath, long delta, long whole)
    {
        // Partitions that change alike must not all get their new base in the same night.
        var overhead = MinOverhead + (Spread(partition) * (MaxOverhead - MinOverhead));
        return delta <= whole / 2 && beneath + delta <= whole * (1 + overhead);
    }

    /// <summary>Spreads the partitions evenly from 0 to 1.</summary>
    private static double Spread(int partition) => partition * 0.618034 % 1;
}
