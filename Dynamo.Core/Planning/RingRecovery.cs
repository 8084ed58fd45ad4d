using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Planning;

/// <summary>The latest plan of a history.</summary>
/// <param name="RingEpoch">Differs from the plan's epoch if a recovery has raised it since.</param>
/// <param name="MayLose">Not all members know the plan yet, so a rival may still win.</param>
internal readonly record struct LastPlan(long RingEpoch, (long Epoch, ulong PlanId) Id, bool MayLose);

/// <summary>
/// Orders the ring of a recovered cluster above the rings of the history that was lost (docs/decisions/disasters.md).
/// The recovery raises the epoch to the time in milliseconds, and a ring with a lower epoch then gives no members either.
/// </summary>
/// <param name="Epoch">The first epoch of the recovered history; 0: there was no recovery.</param>
/// <param name="Base">The ring that the recovery has continued.</param>
internal readonly record struct RingRecovery(long Epoch, (long Epoch, ulong PlanId) Base)
{
    public const string PendingWarning =
        "the recovery of the ring is pending until no partition moves and every member is up. It will then drop any staged "
        + "changes. Start no disk of the lost cluster before that";

    // Leaves room for the count of an EpochCount, whatever a clock says.
    private const long MaxClockMs = 1L << 42;

    public static RingRecovery Of(ClusterState state)
    {
        var (epoch, value) = state.Entries[EntryTag.RingRecovery, ""];
        if (value.Length < 2 * sizeof(ulong)) return default;
        var from = new ByteReader(value);
        return new(epoch, ((long)from.Fixed64(), from.Fixed64()));
    }

    public static bool TakesPart(ClusterState state, NodeId node) => state.Entries[EntryTag.Recovering, node.Name].IsOn;

    public static bool IsPending(ClusterState state) => state.RingMembers.Any(node => TakesPart(state, node));

    /// <summary>Says that the nodes' stores do not continue the cluster's latest history.</summary>
    /// <param name="floor">The time in milliseconds, or more: the recovery's epoch will not be lower.</param>
    public static ClusterState Enrol(ClusterState state, IEnumerable<NodeId> nodes, long floor) =>
        state.With(nodes.Aggregate(state.Entries, (entries, node) =>
        {
            // By the clock, because another copy may have a later flag of this node that is off.
            var version = Math.Max(entries[EntryTag.Recovering, node.Name].Version, 2 * Math.Min(floor, MaxClockMs));
            return entries.With(EntryTag.Recovering, node.Name, new(version | 1));
        }));

    /// <summary>
    /// Cancels a pending recovery on a member that takes no part, since that member's history goes on. Otherwise the first
    /// member ends the recovery, once it has merged the state of every other one.
    /// </summary>
    /// <param name="hasMet">Whether this process has exchanged states with a peer.</param>
    public static ClusterState Advance(ClusterState state, NodeId self, Func<NodeId, bool> hasMet)
    {
        NodeId[] members = [.. state.RingMembers];
        if (!members.Contains(self) || !IsPending(state)) return state;
        if (!TakesPart(state, self)) return Dismiss(state);
        var isDue = members[0] == self && state.Ring.IsSettled
            && members.All(node => TakesPart(state, node) && (node == self || hasMet(node)));
        if (!isDue) return state;
        var floor = members.Max(node => state.Entries[EntryTag.Recovering, node.Name].Version / 2);
        var epoch = Math.Max(floor, Math.Max(state.Ring.Epoch, Of(state).Epoch) + 1);
        var to = new ByteWriter();
        to.Fixed64((ulong)state.Ring.Epoch);
        to.Fixed64(state.Ring.PlanId);
        var entry = TaggedEntries.Empty.With(EntryTag.RingRecovery, "", new(epoch, to.ToArray()));
        return Dismiss(state).With(entry).With(state.Ring.At(epoch));
    }

    /// <returns>Null: the state has no ring that a recovery could discard.</returns>
    public static LastPlan? LastPlanOf(ClusterState state)
    {
        var (own, ring) = (Of(state), state.Ring);
        if (ring.To.IsNone || ring.IsProvisional) return null;
        var id = ring.Epoch == own.Epoch ? own.Base : (ring.Epoch, ring.PlanId);
        return new(ring.Epoch, id, MayLose: !ring.From.IsNone && !ring.IsKnownByAll);
    }

    /// <summary>Whether adopting this recovery would discard a plan that another history has carried out.</summary>
    public bool Undoes(LastPlan? last)
    {
        if (last is not { } plan || Epoch <= plan.RingEpoch) return false;
        if (plan.Id == Base || plan.Id.Epoch < Base.Epoch) return false;
        var isRival = plan.Id.Epoch == Base.Epoch + 1 && plan.MayLose;
        return !isRival;
    }

    /// <summary>Prepares a state and a peer's difference for their merge: the side of a lost history loses its members.</summary>
    public static (ClusterState State, ClusterState Difference) Align(ClusterState state, NodeId self, ClusterState difference)
    {
        var first = Math.Max(Of(state).Epoch, Of(difference).Epoch);
        var (mine, theirs) = (state.Ring, difference.Ring);
        // An exchange has the ring whenever the rings differ, but the failure detector sends members alone.
        if (theirs.To.IsNone) return (state, first == 0 ? difference : WithoutUnplannedExits(difference, mine));
        if (theirs.Epoch < first) return (state, difference with { Ring = RingVersion.None, Members = difference.Members.Clear() });
        if (mine.To.IsNone || mine.Epoch >= first) return (state, difference);
        // Only the recovered history can say who has left. Its ring gives every member its status.
        var members = state.Members.Values
            .Where(member => member.Id == self || theirs.Standings.ContainsKey(member.Id) || !mine.Standings.ContainsKey(member.Id))
            .ToImmutableSortedDictionary(member => member.Id, member => member with { Status = MemberStatus.Joining });
        return ((state with { Members = members }).With(theirs), difference);
    }

    /// <summary>The difference that makes a marked copy of a lost history adopt this one; null: there was no recovery.</summary>
    public static ClusterState? Proof(ClusterState state) => Of(state).Epoch == 0 ? null : ClusterState.Empty with
    {
        Header = state.Header,
        Entries = TaggedEntries.Empty.With(EntryTag.RingRecovery, "", state.Entries[EntryTag.RingRecovery, ""]),
        Ring = state.Ring,
    };

    // A node that has left in this history will be reported again, together with the plan.
    private static ClusterState WithoutUnplannedExits(ClusterState difference, RingVersion ring) => difference with
    {
        Members = difference.Members.RemoveRange(
            from member in difference.Members.Values
            where member.IsGone && ring.Standings.GetValueOrDefault(member.Id) == MemberStatus.Up
            select member.Id),
    };

    private static ClusterState Dismiss(ClusterState state) => state.With(state.Entries.All(EntryTag.Recovering).Aggregate(
        state.Entries, (entries, flag) => entries.WithFlag(EntryTag.Recovering, flag.Name, isOn: false)));
}
