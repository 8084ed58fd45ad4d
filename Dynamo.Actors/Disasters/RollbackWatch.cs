using Dynamo.Core.Disasters;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Disasters;

/// <summary>
/// Both sides of <see cref="CommitMemory"/>. It must outlive a restart of its actor, which would otherwise take this
/// process's own notes for evidence of a rollback.
/// </summary>
/// <param name="former">The watch from before this process set an old store aside, or null.</param>
internal sealed class RollbackWatch(NodeId self, IStorageEngine engine, RollbackWatch? former)
{
    private readonly CommitMemory _peers = former?._peers ?? new();

    // The last commit that each peer has noted. A peer's first response tells what it knew before this node started.
    private readonly Dictionary<NodeId, long> _noted = former?._noted ?? [];

    // A store that starts with a gap over all tokens refills anyway. One in memory has no older copy, but in a test
    // cluster it outlives its node, whose peers then remember later commits than the one at which it was opened.
    private Task? _marking =
        engine.IsVolatile || engine.Gaps.Ranges.SequenceEqual(StoreGaps.OfNewStore.Ranges) ? Task.CompletedTask : null;

    // A new store had no id, and must not inherit the commits of the node's earlier new stores.
    private StoreId OpenedAs => engine.OpenedAt.Store == default ? engine.Store : engine.OpenedAt.Store;

    public CommitNoted Remember(CommitNote note)
    {
        _peers.Note(note.From, note.Store, note.Commit);
        return new CommitNoted(_peers.Note(note.From, note.OpenedAs, note.Commit));
    }

    public (NodeId Peer, CommitNote Note)[] DueNotes(ClusterView view) =>
    [
        .. from peer in CommitMemory.KeepersOf(view)
           let commit = _noted.ContainsKey(peer) ? engine.LastCommit : engine.OpenedAt.Commit
           where commit > _noted.GetValueOrDefault(peer, -1)
           select (peer, new CommitNote(self, OpenedAs, engine.Store, commit)),
    ];

    public void Noted(NodeId peer, CommitNote note, CommitNoted response)
    {
        if (!_noted.ContainsKey(peer) && response.Commit > note.Commit && _marking is not { IsCompletedSuccessfully: true })
        {
            // The peer is asked again until the store has recorded the rollback.
            if (_marking is null or { IsFaulted: true }) _marking = engine.MarkAsOldCopyAsync();
            return;
        }
        _noted[peer] = Math.Max(note.Commit, _noted.GetValueOrDefault(peer));
    }
}
