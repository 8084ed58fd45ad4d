using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Identity;

/// <summary>
/// Finds the predecessor of a new store by the entries of other stores in its node's name. Incarnations can miss one,
/// because the new store raises its own when it restarts or is suspected (docs/decisions/identity.md).
/// </summary>
internal static class UndecidedStores
{
    /// <summary>With a ring, an undecided store acknowledges writes, so a successor must learn of it.</summary>
    public static ClusterState Name(ClusterState state, NodeId node, StoreId store) =>
        state.With(TaggedEntries.Empty.WithFlag(EntryTag.UndecidedStore, NameOf(node, store), isOn: true));

    public static bool IsNamed(ClusterState state, NodeId node, StoreId store) =>
        state.Entries[EntryTag.UndecidedStore, NameOf(node, store)].IsOn;

    /// <param name="saved">The state with which the store was opened. Its announcements are the store's own.</param>
    public static bool MayHavePredecessor(ClusterState saved, ClusterState state, NodeId node, StoreId store)
    {
        var wasDecided = state.Entries[EntryTag.StoreReplaced, node.Name].Version > 0
            || NamesIn(state, EntryTag.FirstStore, node).Any();
        return wasDecided || NamesIn(state, EntryTag.UndecidedStore, node)
            .Except(NamesIn(saved, EntryTag.UndecidedStore, node).Append(NameOf(node, store))).Any();
    }

    /// <summary>The names of the entries with this tag that are about a store of the node.</summary>
    public static IEnumerable<string> NamesIn(ClusterState state, EntryTag tag, NodeId node) => state.Entries.All(tag)
        .Select(entry => entry.Name).Where(name => name.StartsWith($"{node} ", StringComparison.Ordinal));

    private static string NameOf(NodeId node, StoreId store) => $"{node} {store}";
}
