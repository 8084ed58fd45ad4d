using System.Collections.Immutable;
using System.Globalization;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tombstones;

/// <summary>A founding of roll calls that a recovery has begun.</summary>
/// <param name="Floor">A store that has missed the recovery may join it only if its founding id is at least this.</param>
internal readonly record struct RecoveryFloor(long Founding, long Floor);

/// <summary>
/// The roll calls in a cluster's state (docs/decisions/roll-calls.md). A call is a number that each member saves and
/// answers in its own time. A store that has missed calls which were answered in its name is old.
/// </summary>
internal sealed class RollCalls(ClusterState state)
{
    // A restore's value goes on with the stamp before it, and then with its floor, if it has one.
    private const int FloorOffset = 1 + (2 * sizeof(ulong));

    // The value of each call of a founding that a recovery began.
    private static readonly byte[] OfRecovery = [1];

    /// <summary>The latest call. When two foundings have met, the calls of the later one go on.</summary>
    public RollStamp Stamp { get; } =
        LatestCalls(state).Select(call => call.Stamp).LastOrDefault(new RollStamp(state.Header.FoundingId, 0));

    /// <summary>The latest founding that no restore began. A restore continues the history of the cluster that it fills.</summary>
    public long Bootstrap => LatestCalls(state).Where(call => StampBeforeRestore(call.Stamp) is null)
        .Select(call => call.Stamp.Founding).LastOrDefault(state.Header.FoundingId);

    /// <summary>The stamp on requests. Until all members have answered a restore's first call, some know only the former one.</summary>
    public RollStamp SentStamp => Stamp.Call == 1 && FormerStamp is { } former ? former : Stamp;

    /// <summary>The stamp before a restore, while members may still send it; otherwise null.</summary>
    public RollStamp? FormerStamp => Stamp.Call > RollStamp.MaxLag ? null : StampBeforeRestore(Stamp);

    /// <summary>The recoveries that some stores may not join. From its third call on, a recovery may have reaped.</summary>
    public ImmutableArray<RecoveryFloor> Floors
    {
        get
        {
            List<RecoveryFloor> floors = [];
            foreach (var (call, _) in LatestCalls(state).Where(latest => latest.IsOfRecovery))
            {
                var floor = call.Call > RollStamp.MaxLag ? long.MaxValue : FloorOfRestore(call);
                floors.RemoveAll(earlier => earlier.Floor <= floor);
                if (floor > 0) floors.Add(new(call.Founding, floor));
            }
            return [.. floors];
        }
    }

    /// <summary>The members that have yet to answer the latest call.</summary>
    public IEnumerable<NodeId> Awaited => Members.Where(member => !HasAnswered(member));

    /// <summary>The last call that all members have answered.</summary>
    public long Completed => Awaited.Any() ? Stamp.Call - 1 : Stamp.Call;

    public bool MayBegin => !state.Ring.To.IsNone && !state.UnmetOwners.Any() && !Awaited.Any();

    // The plan that removes a node may still lose to another.
    private IEnumerable<NodeId> Members => state.Holders.Select(member => member.Id).Union(state.RingMembers)
        .Union(state.Members.Keys.Where(node => state.IsGone(node) && !state.IsGoneForGood(node)));

    /// <summary>A marked copy may be from another history, so its calls must judge no store.</summary>
    public static ClusterState Forget(ClusterState saved) =>
        saved with { Entries = saved.Entries.Without(EntryTag.RollCall).Without(EntryTag.RollAnswer) };

    /// <summary>
    /// Answers make a node's former store old, so they wait while that store may hold the only copy of a write: during the
    /// refill of its replacement, and during a possible loss.
    /// </summary>
    /// <param name="isFull">The node's disk is full, so its refill may depend on reaping.</param>
    public bool MayAnswer(NodeId node, bool isFull) =>
        !PossibleLoss.Stands(state) && (isFull || !PossibleLoss.IsReplaced(state, node));

    public bool HasAnswered(NodeId node) =>
        state.Entries[EntryTag.RollAnswer, NameOf(Stamp, node)].Version >= Stamp.Call;

    /// <summary>Whether any store of the node has answered a call of the latest founding.</summary>
    public bool HasAnsweredAny(NodeId node) => state.Entries[EntryTag.RollAnswer, NameOf(Stamp, node)].Version > 0;

    /// <summary>Whether a store with this stamp has missed so many calls that it may hold values whose tombstones are gone.</summary>
    public bool IsOld(RollStamp store) => LatestCalls(state).Any(latest =>
        latest.Stamp.Founding == store.Founding && latest.Stamp.Call - store.Call > RollStamp.MaxLag);

    public TaggedEntries Begin() => state.Entries.With(
        EntryTag.RollCall, NameOf(Stamp), state.Entries[EntryTag.RollCall, NameOf(Stamp)] with { Version = Stamp.Call + 1 });

    /// <summary>Begins the first call of a new founding, for copies that have found no running cluster.</summary>
    /// <param name="forgotten">
    /// The founding of the copy's calls. The new one sorts above it, whatever the clock says.
    /// </param>
    public TaggedEntries BeginRecovery(long forgotten, long nowMs) => BeginFounding(Math.Max(nowMs, forgotten + 1), OfRecovery);

    /// <summary>Begins the first call of a new founding in a running cluster, unless a recovery has done that already.</summary>
    /// <param name="minFounding">Above every founding of the lost cluster that the backup knows.</param>
    public TaggedEntries BeginRestore(long minFounding, long nowMs)
    {
        if (Stamp.Founding >= minFounding && !state.Entries[EntryTag.RollCall, NameOf(Stamp)].Value.IsEmpty) return state.Entries;
        var value = new ByteWriter();
        value.Byte(OfRecovery[0]);
        value.Fixed64((ulong)SentStamp.Founding);
        value.Fixed64((ulong)SentStamp.Call);
        // A floor above the cluster's own id would shut out a member that is down.
        if (minFounding <= state.Header.FoundingId) value.Fixed64((ulong)minFounding);
        return BeginFounding(Math.Max(nowMs, minFounding), value.ToArray());
    }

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

    private TaggedEntries BeginFounding(long minFounding, byte[] value)
    {
        var first = new RollStamp(Math.Max(minFounding, Stamp.Founding + 1), 1);
        return state.Entries.With(EntryTag.RollCall, NameOf(first), new(first.Call, value));
    }

    private RollStamp? StampBeforeRestore(RollStamp call)
    {
        var value = state.Entries[EntryTag.RollCall, NameOf(call)].Value;
        if (value.Length < FloorOffset) return null;
        var from = new ByteReader(value[OfRecovery.Length..]);
        return new((long)from.Fixed64(), (long)from.Fixed64());
    }

    // 0: the founding has none.
    private long FloorOfRestore(RollStamp call)
    {
        var value = state.Entries[EntryTag.RollCall, NameOf(call)].Value;
        return value.Length < FloorOffset + sizeof(ulong) ? 0 : (long)new ByteReader(value[FloorOffset..]).Fixed64();
    }

    // One for each founding, in their order.
    private static IEnumerable<(RollStamp Stamp, bool IsOfRecovery)> LatestCalls(ClusterState state)
    {
        foreach (var (name, call) in state.Entries.All(EntryTag.RollCall))
        {
            if (long.TryParse(name, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var founding))
                yield return (new(founding, call.Version), !call.Value.IsEmpty);
        }
    }

    // Fixed width, so that names sort like foundings.
    private static string NameOf(RollStamp stamp) => stamp.Founding.ToString("x12", CultureInfo.InvariantCulture);

    private static string NameOf(RollStamp stamp, NodeId node) => $"{NameOf(stamp)} {node}";
}
