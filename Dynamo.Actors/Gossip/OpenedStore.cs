using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Actors.Gossip;

/// <summary>A store as its node finds it: in a cluster, or waiting for one (docs/decisions/identity.md).</summary>
/// <param name="State">The state with which the node starts. Empty if it waits.</param>
/// <param name="Copy">The saved state of a store that has records, but no cluster.</param>
/// <param name="Id">The id with which the store began to wait.</param>
/// <param name="IsMarked">The operator has marked the store as a copy, and it has joined no cluster since.</param>
internal sealed record OpenedStore(ClusterState State, ClusterState? Copy, StoreId Id, bool IsMarked)
{
    /// <inheritdoc cref="SavedState.Load(IStorageEngine, DynamoSettings)" path="/exception"/>
    public static OpenedStore Of(IStorageEngine engine, DynamoSettings settings)
    {
        var saved = SavedState.Load(engine, settings);
        var (id, wasMarked) = SavedState.Load(engine, settings, WaitingRow.Name, WaitingRow.Read) ?? new(engine.Store, false);
        // The engine says so for its whole life, also after the node has joined and its actors have started again.
        var isMarked = wasMarked || (engine.IsCopy && !HasJoinedSinceMark(engine));
        if (Completeness.IsFormed(saved) && !isMarked) return new(saved, null, engine.Store, IsMarked: false);
        return new(ClusterState.Empty, saved.Ring.To.IsNone ? null : saved, id, isMarked);
    }

    /// <summary>Keeps the id and the mark across restarts, until the state of a cluster is saved.</summary>
    public async Task SaveWaitingAsync(IStorageEngine engine)
    {
        await engine.SetMetaAsync(WaitingRow.Name, new WaitingRow(Id, IsMarked).ToBytes());
        await engine.SyncAsync();
    }

    // The cleared row has the id of the store that joined, and a mark gives a store a new id.
    private static bool HasJoinedSinceMark(IStorageEngine engine) =>
        engine.GetMeta(WaitingRow.Name).AsSpan().SequenceEqual(SavedState.JoinedBy(engine));
}
