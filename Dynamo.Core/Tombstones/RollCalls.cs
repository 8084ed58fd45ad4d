using System.Globalization;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tombstones;

/// <summary>
/// The roll calls in a cluster's state (docs/decisions/roll-calls.md). A call is a number that each member saves and
/// answers in its own time. A store that has missed calls which were answered in its name is old.
/// </summary>
internal sealed class RollCalls(ClusterState state)
{
    /// <summary>The latest call. When two foundings have met, the calls of the later one go on.</summary>
    public RollStamp Stamp { get; } = state.Entries.All(EntryTag.RollCall).LastOrDefault() is ({ } name, var call)
        && long.TryParse(name, NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var founding)
            ? new(founding, call.Version) : new(state.Header.FoundingId, 0);

    /// <summary>The members that have yet to answer the latest call.</summary>
    public IEnumerable<NodeId> Awaited => Members.Where(member => !HasAnswered(member));

    /// <summary>The last call that all members have answered.</summary>
    public long Completed => Awaited.Any() ? Stamp.Call - 1 : Stamp.Call;

    public bool MayBegin =>
        state.Level >= FeatureLevel.V080 && !state.Ring.To.IsNone && !state.UnmetOwners.Any() && !Awaited.Any();

    // The plan that removes a node may still lose to another.
    private IEnumerable<NodeId> Members => state.Holders.Select(member => member.Id).Union(state.RingMembers)
        .Union(state.Members.Keys.Where(node => state.IsGone(node) && !state.IsGoneForGood(node)));

    public bool HasAnswered(NodeId node) =>
        state.Entries[EntryTag.RollAnswer, NameOf(Stamp, node)].Version >= Stamp.Call;

    /// <summary>Whether a store with this stamp may hold values whose tombstones are gone.</summary>
    public bool IsOld(RollStamp store) =>
        state.Entries[EntryTag.RollCall, NameOf(store)].Version - store.Call > RollStamp.MaxLag;

    public TaggedEntries Begin() => state.Entries.With(EntryTag.RollCall, NameOf(Stamp), new(Stamp.Call + 1));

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

    // Fixed width, so that names sort like foundings.
    private static string NameOf(RollStamp stamp) => stamp.Founding.ToString("x12", CultureInfo.InvariantCulture);

    private static string NameOf(RollStamp stamp, NodeId node) => $"{NameOf(stamp)} {node}";
}
