using System.Globalization;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tombstones;

/// <summary>
/// The roll calls in a cluster's state (docs/decisions/replication.md). A call is a number that each member saves and
/// answers in its own time. A store that has missed calls which were answered in its name is old.
/// </summary>
internal sealed class RollCalls(ClusterState state)
{
    // The call of an earlier release's restore has a byte, and then the stamp before that restore.
    private const int RestoreLength = 1 + (2 * sizeof(ulong));

    /// <summary>The latest call. When two foundings have met, the calls of the later one go on.</summary>
    public RollStamp Stamp { get; } =
        LatestCalls(state).LastOrDefault(new RollStamp(state.Header.FoundingId, 0));

    /// <summary>The latest founding that no restore began. A restore continues the history of the cluster that it fills.</summary>
    public long Bootstrap => LatestCalls(state).Where(call => StampBeforeRestore(call) is null)
        .Select(call => call.Founding).LastOrDefault(state.Header.FoundingId);

    /// <summary>The stamp on requests. Until all members have answered a restore's first call, some know only the former one.</summary>
    public RollStamp SentStamp => Stamp.Call == 1 && FormerStamp is { } former ? former : Stamp;

    /// <summary>The stamp before a restore, while members may still send it; otherwise null.</summary>
    public RollStamp? FormerStamp => Stamp.Call > RollStamp.MaxLag ? null : StampBeforeRestore(Stamp);

    /// <summary>The members that have yet to answer the latest call.</summary>
    public IEnumerable<NodeId> Awaited => Members.Where(member => !HasAnswered(member));

    /// <summary>The last call that all members have answered.</summary>
    public long Completed => Awaited.Any() ? Stamp.Call - 1 : Stamp.Call;

    public bool MayBegin => !state.Ring.To.IsNone && !state.UnmetOwners.Any() && !Awaited.Any();

    // The plan that removes a node may still lose to another.
    private IEnumerable<NodeId> Members => state.Holders.Select(member => member.Id).Union(state.RingMembers)
        .Union(state.Members.Keys.Where(node => state.IsGone(node) && !state.IsGoneForGood(node)));

    /// <summary>
    /// Answers make a node's former store old, so they wait while that store may hold the only copy of a write: during the
    /// refill of its replacement, and during a possible loss.
    /// </summary>
    /// <param name="isFull">The node's disk is full, so its refill may depend on reaping.</param>
    public bool MayAnswer(NodeId node, bool isFull) =>
        !PossibleLoss.Stands(state) && (isFull || !PossibleLoss.IsReplaced(state, node));

    public bool HasAnswered(NodeId node) =>
        state.Entries[EntryTag.RollAnswer, NameOf(Stamp, node)].Version >= Stamp.Call;

    /// <summary>Whether a store with this stamp has missed so many calls that it may hold values whose tombstones are gone.</summary>
    public bool IsOld(RollStamp store) => LatestCalls(state).Any(latest =>
        latest.Founding == store.Founding && latest.Call - store.Call > RollStamp.MaxLag);

    public TaggedEntries Begin() => state.Entries.With(
        EntryTag.RollCall, NameOf(Stamp), state.Entries[EntryTag.RollCall, NameOf(Stamp)] with { Version = Stamp.Call + 1 });

    /// <param name="saved">The node has synced a state with this stamp.</param>
    public TaggedEntries Answer(NodeId node, RollStamp saved, Vouch? vouch = null) =>
        state.Entries.With(EntryTag.RollAnswer, NameOf(saved, node), new(saved.Call, vouch?.ToBytes()));

    /// <summary>The partitions in which each member held records for other nodes at its last answer.</summary>
    /// <returns>Null: some member has not vouched under this layout.</returns>
    public (NodeId Member, PartitionSet Held)[]? Vouches(uint layout)
    {
        var (vouches, completed) = (new List<(NodeId, PartitionSet)>(), Completed);
        foreach (var member in Members)
        {
            var answer = state.Entries[EntryTag.RollAnswer, NameOf(Stamp, member)];
            if (answer.Version < completed || Vouch.Read(answer.Value) is not { } vouch || vouch.Layout != layout) return null;
            vouches.Add((member, vouch.Held));
        }
        return [.. vouches];
    }

    private RollStamp? StampBeforeRestore(RollStamp call)
    {
        var value = state.Entries[EntryTag.RollCall, NameOf(call)].Value;
        if (value.Length < RestoreLength) return null;
        var from = new ByteReader(value[1..]);
        return new((long)from.Fixed64(), (long)from.Fixed64());
    }

    // One for each founding, in their order.
    private static IEnumerable<RollStamp> LatestCalls(ClusterState state)
    {
        foreach (var (name, call) in state.Entries.All(EntryTag.RollCall))
        {
            if (long.TryParse(name, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var founding))
                yield return new(founding, call.Version);
        }
    }

    // Fixed width, so that names sort like foundings.
    private static string NameOf(RollStamp stamp) => stamp.Founding.ToString("x12", CultureInfo.InvariantCulture);

    private static string NameOf(RollStamp stamp, NodeId node) => $"{NameOf(stamp)} {node}";
}
