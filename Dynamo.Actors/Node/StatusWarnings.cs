using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Disasters;
using Dynamo.Actors.Settings;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Actors.Node;

/// <summary>The texts of the warnings in a node's status. Null means that there is nothing to warn of.</summary>
internal static class StatusWarnings
{
    public const long SiblingsShownMs = 10 * 60_000;
    private const int MaxNamed = 10;

    // The key is left to the log: a status is visible to callers that may not read the bucket.
    public static string Of(ManySiblings many) =>
        $"keys of bucket {many.Bucket} had more than {many.Limit} siblings in the last 10 minutes: "
        + "check that writers send contexts; the log names the keys";

    public static string? OfHints(StoreFigures store, DynamoSettings settings)
    {
        return store.Hints == 0 ? null
            : Check(store.Hints, settings.Hints.Max, "hints", "max")
                ?? Check(store.HintBytes, settings.Hints.MaxBytes, "bytes", "max-bytes");

        // Full: no room for another hint of average size.
        string? Check(long used, long limit, string unit, string setting) =>
            (used + (used / store.Hints) > limit ? "full" : used >= 0.9 * limit ? "nearly full" : null) is { } state
                ? $"the hint store is {state}, with {used} of {limit} {unit} (dynamo.hints.{setting}): "
                    + "puts may miss their quorum until the nodes that are down return"
                : null;
    }

    public static string? OfMemory(DynamoSettings settings) => MachineMemory.Current.WhyTooSmall(settings.Storage.MemoryBytes);

    public static string? OfFounders(ClusterState? state) =>
        state?.UnmetOwners.Order().ToArray() is [var first, .. var others]
            ? $"founder {first}{(others.Length > 0 ? $" (and {others.Length} more)" : "")} owns partitions but was "
                + "never seen: start it, check dynamo.cluster.seeds, or force-remove it"
            : null;

    public static string? OfPlan(ClusterView? view)
    {
        if (view is null) return null;
        var waiting = WaitingPlan.Of(view.State);
        var awaited = waiting?.Awaited(view.State) ?? (view.State.Ring.IsSettled ? [] : view.State.UnawareOfChange);
        return awaited.Where(node => !view.IsHealthy(node)).ToArray() is not [_, ..] down ? null
            : $"a committed plan waits for {NodeNames.Some(down)}: start or force-remove these nodes"
                + (waiting is null ? "" : ", or cancel it with 'dynamo admin clear'");
    }

    public static string? OfZones(ClusterState? state, DynamoSettings settings)
    {
        if (state is null) return null;
        const string cure = "'dynamo admin commit' spreads them over the zones";
        var undivided = Rebalancing.InOneZone(state, settings.Bucket);
        if (undivided > 0) return $"one zone holds all replicas of {undivided} partitions: {cure}";
        var sharing = Rebalancing.SharingAZone(state, settings.Bucket);
        return sharing > 0 ? $"one zone holds two replicas of {sharing} partitions: {cure}" : null;
    }

    public static string? OfRefills(Completeness? copies)
    {
        if (copies is null) return null;
        var (count, awaited) = (copies.Refilling.Count(), string.Join(", ", copies.Awaited.Take(MaxNamed)));
        return count == 0 ? null : $"refilling {count} partitions, for which this node takes writes but counts in no read"
            + (awaited.Length == 0 ? "" : $"; waiting for {awaited}: start, replace or force-remove these nodes");
    }

    /// <param name="lost"><see cref="LossRecord.UpToN"/></param>
    public static string? OfLosses(IReadOnlyDictionary<int, int> lost) => lost.Count == 0 ? null
        : $"{lost.Count} partitions ({string.Join(", ", lost.Keys.Take(MaxNamed))}{(lost.Count > MaxNamed ? ", …" : "")}) "
            + $"had no complete replica left, so buckets with N <= {lost.Values.Max()} may have lost writes there. "
            + "The remaining data is served: restore a backup for the rest, then run 'dynamo admin accept-losses'";

    public static string? OfPossibleLoss(ClusterState? state) =>
        state is not null && PossibleLoss.Stands(state) ? PossibleLoss.Warning : null;

    public static IEnumerable<string> OfTwoWinners(TwoWinnersCounted? counted) =>
        from bucket in counted?.Keys.Take(MaxNamed) ?? []
        select $"{bucket.Value} keys of the linearizable bucket {bucket.Key} have two winners here, because a disk of another "
            + "cluster has joined: 'dynamo export' shows them with siblings; put the value that is to stay";

    public static string? OfSetAside(NodeId self, long records, ClusterState? state) => records == 0 ? null
        : $"the store was an old copy, and {records} records are set aside because some may have been deleted since. "
            + (state is not null && OnlyCopies.AreAt(state, self)
                ? $"They may be the only copy of acknowledged writes, so the node cannot leave: {OnlyCopies.Remedy(self)}"
                : $"'dynamo admin old-records {self}' counts those that no replica has; then use --restore or --discard");

    public static string? OfMoves(ClusterView? view)
    {
        if (view?.State.OpenMoves.ToArray() is not [var (bucket, move), .. var others]) return null;
        var awaited = move.Unaware(view.State).Any() ? move.Unaware(view.State) : move.Unfinished(view.State);
        var cause = string.Join(", ", awaited.Take(MaxNamed));
        return $"backfilling bucket {bucket}{(others.Length > 0 ? $" and {others.Length} more" : "")} after a change of N: "
            + $"waiting for {cause}; see 'dynamo admin transfers'";
    }
}
