using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Access;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// This node's copy of the cluster state, and its own entry there. Every change passes through here, to be reconciled
/// with the features, saved and put in force.
/// </summary>
/// <param name="first">The saved state, with <paramref name="self"/> in it.</param>
/// <param name="adopted">Called after each change, except one that <see cref="ChangesOnlyPlainEntries"/>.</param>
internal sealed class OwnState(
    Member self, ClusterState first, DynamoSettings settings, IStorageEngine engine, OwnStore store,
    Action adopted, IActorContext context)
{
    private readonly Reconciler[] _reconcilers = Reconcilers.Of(settings, engine);
    private readonly StoreFence _fence = StoreFence.Of(context.System);
    private readonly CurrentMode _mode = CurrentMode.Of(context.System);
    private readonly AccessControl _access = AccessControl.Of(context.System);
    private readonly ILoggingAdapter _log = context.GetLogger();

    public Member Self { get; private set; } = self;

    public ClusterView View { get; private set; } = new(self.Id, first, []);

    public ClusterState State => View.State;

    /// <summary>Null: the node waits for a cluster, and saves no state.</summary>
    public long? Id { get; private set; } = ClusterId.Of(first);

    /// <summary>The hash by which clients know the directory. Of the tagged entries, it covers only the grants.</summary>
    public ulong DirectoryHash { get; private set; }

    /// <summary>The hash that peers compare in a round.</summary>
    public ulong GossipHash => DirectoryHash ^ State.Entries.Hash;

    public StateSaver Saver { get; } = new(engine, context.Self, context.GetLogger());

    /// <inheritdoc cref="StoreIsOld"/>
    public bool IsStoreOld => store.Lifecycle.IsOld;

    /// <summary>Lets the store judge the first state. Neither saves nor publishes the result.</summary>
    public void Open() => View = View with { State = store.On(new StoreEvent.Opened()) };

    /// <summary>Puts the first state in force.</summary>
    public void Begin() => Adopt(State);

    public void RoundBegan()
    {
        Change(store.On(new StoreEvent.Adopting()));
        Saver.RoundBegan(View);
    }

    public void SetUnreachable(ImmutableHashSet<NodeId> nodes) => View = View with { Unreachable = nodes };

    /// <summary>Raises this node's incarnation above the given one.</summary>
    public void Refute(long incarnation) => ChangeSelf(OwnMember.Refute(Self, incarnation));

    public void MarkLeft() => ChangeSelf(Self with { Status = MemberStatus.Left });

    public void Change(ClusterHeader header)
    {
        if (header != State.Header) Change(State with { Header = header });
    }

    public void Change(ClusterState state)
    {
        if (IsStoreOld || state.Equals(State)) return;
        store.On(new StoreEvent.Proposed(State), state);
        // The proposed state may have shown that the store is old.
        if (IsStoreOld) return;
        if (ChangesOnlyPlainEntries(state)) TakeEntries(state);
        else Adopt(state);
    }

    private void ChangeSelf(Member member)
    {
        Self = member;
        Change(State.With(member));
    }

    /// <summary>Only tagged entries differ, and neither grants nor stop notices are among them.</summary>
    private bool ChangesOnlyPlainEntries(ClusterState state) =>
        Id is not null
        && State.Equals(state with { Entries = State.Entries })
        && _access.Has(state.Entries)
        && StopNotices.AreEqual(State, state);

    // Each answer to a roll call gets here. The next round publishes the entries.
    private void TakeEntries(ClusterState state)
    {
        View = View with { State = state };
        Id = ClusterId.Of(state);
        Saver.SaveEntries(View);
        _fence.Use(state);
    }

    private void Adopt(ClusterState state)
    {
        (Self, state) = OwnMember.Adopt(Self, state);
        if (state.Level > View.Level && !View.Ring.IsNone)
            _log.Info("the feature level is now {0}", state.Level.Release());
        state = LeaveFirstIncarnation(state);
        (Self, state) = _mode.Value.EndFormerStop(Self, state);
        state = store.On(new StoreEvent.Adopting(), state);
        if (Completeness.IsFormed(state))
            foreach (var reconcile in _reconcilers) state = reconcile(View, state);
        LogCompletedMoves(state);
        PutInForce(state);
        adopted();
    }

    // With a ring the node acknowledges writes. A successor with an empty store must not take this entry for its own.
    private ClusterState LeaveFirstIncarnation(ClusterState state)
    {
        if (Self.Incarnation != 1 || state.Ring.To.IsNone) return state;
        Self = OwnMember.Refute(Self, 1);
        return state.With(Self);
    }

    private void LogCompletedMoves(ClusterState next)
    {
        foreach (var (bucket, _) in State.OpenMoves.Where(open => next.OpenMoveOf(open.Key) is null))
            _log.Info("bucket {0}: the change of N is complete", bucket);
    }

    private void PutInForce(ClusterState state)
    {
        View = View with { State = state };
        _access.Use(state.Entries, settings.Cluster.Name);
        // The grants decide which buckets a directory shows, so clients must fetch it again when they change.
        DirectoryHash = GossipDigest.HashOf(state) ^ _access.Policy.Hash;
        _access.StateHash = DirectoryHash;
        Id = ClusterId.Of(state);
        if (Id is not null) Saver.Save(View);
        _fence.Use(state);
    }
}
