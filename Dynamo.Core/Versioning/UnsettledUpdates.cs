using System.Collections.Immutable;
using Dynamo.Core.Buckets;

namespace Dynamo.Core.Versioning;

/// <summary>
/// The log entries that a context carries, because a later read may miss every replica that has them. A delete with the
/// context logs them, so its tombstone recognises late twins (docs/decisions/replication.md).
/// </summary>
/// <remarks>Each is encoded as a vector entry of count 0, which every release ignores.</remarks>
internal static class UnsettledUpdates
{
    /// <summary>Keeps a context well within an HTTP header.</summary>
    public const int Max = 64;

    /// <summary>The number of primaries with an update at which every read meets one of them.</summary>
    public static int Settling(QuorumRules rules) => Math.Max(QuorumRules.Majority(rules.N), rules.N - rules.R + 1);

    /// <summary>Resent updates come first, then the newest of each tenure.</summary>
    public static ImmutableArray<UpdateLog.Entry> Of(VersionSet set, Func<Dot, bool> isSettled) =>
    [
        .. set.Updates.Entries.Where(entry => !set.Updates.Deleted.Covers(entry.Dot) && !isSettled(entry.Dot))
            .OrderBy(entry => (!entry.IsAgain, set.Clock.LastOf(entry.Dot.Tenure) - entry.Dot.Count)).Take(Max),
    ];

    public static ImmutableArray<Dot> Encode(CausalContext context, ImmutableArray<UpdateLog.Entry> updates)
    {
        if (updates.IsDefaultOrEmpty) return [];
        var tenures = TenuresOf(context);
        return
        [
            .. from update in updates
               where context.Covers(update.Dot) && update.Dot.Count < long.MaxValue / (4L * tenures.Length)
               let place = (update.Dot.Count * tenures.Length) + Array.IndexOf(tenures, update.Dot.Tenure)
               select new Dot(new Tenure(new StoreId(update.WriteId), (2 * place) + (update.IsAgain ? 1 : 0)), 0),
        ];
    }

    /// <param name="vector">As encoded, with the entries of count 0.</param>
    public static ImmutableArray<UpdateLog.Entry> Decode(CausalContext context, ImmutableArray<Dot> vector)
    {
        if (vector.Length == context.Vector.Length || context.IsEmpty) return [];
        var tenures = TenuresOf(context);
        return
        [
            .. from encoded in vector
               where encoded.Count == 0
               let place = encoded.Tenure.Start / 2
               let dot = new Dot(tenures[place % tenures.Length], place / tenures.Length)
               where dot.Count > 0 && context.Covers(dot)
               select new UpdateLog.Entry(dot, encoded.Tenure.Store.Value, IsAgain: encoded.Tenure.Start % 2 == 1),
        ];
    }

    private static Tenure[] TenuresOf(CausalContext context) =>
        [.. context.Vector.Select(dot => dot.Tenure), .. context.Cloud.Select(run => run.Tenure)];
}
