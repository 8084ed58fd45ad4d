using System.Collections.Immutable;
using Dynamo.Core.Requests;

namespace Dynamo.Actors.Coordinator;

/// <summary>Sends the questions of each <see cref="PutGroup"/>, finds who takes their answers, and splits groups.</summary>
/// <param name="pending">All requests in flight. Of a group that is not split, only the leader is among them.</param>
internal sealed class PutGroups(RequestChecks checks, ReplicaAsks asks, RecentWrites recentWrites, LastWrites lastWrites, IndexedSet<Pending> pending)
{
    /// <summary>Carries out an effect of the leader for all puts of its group.</summary>
    /// <returns>False: nothing was done. The effect is a rare one, or the lane has no room for all.</returns>
    public bool TryRun(PendingPut leader, PutGroup group, Effect effect, TimeSpan now) => effect switch
    {
        Effect.Mint => TryMint(leader, group, now),
        Effect.Store store when leader.Coordination.Participants[store.Place] is { IsPrimary: true } to => asks.TryWrite(to.Node, group.Writes, new Purpose(leader, store.Place)),
        Effect.ForwardToIncoming to => asks.TryWrite(to.Node, group.Writes, new Purpose(new Purpose.Incoming(leader, to.Node))),
        _ => false,
    };

    /// <summary>Who takes the answers to a batch, each with the place of its item. A leader stands for its group if that got the same answers.</summary>
    /// <param name="areAlike">Given a group that is not split, and the place of its first item.</param>
    public IEnumerable<(Purpose Purpose, int Item)> TakersOf(ImmutableArray<Purpose> purposes, Func<PutGroup, int, bool> areAlike)
    {
        var item = 0;
        foreach (var purpose in purposes)
        {
            if (purpose.Others == 0 || (purpose.Leader.Whole is { } group && areAlike(group, item)))
            {
                yield return (purpose, item);
                item += 1 + purpose.Others;
                continue;
            }
            foreach (var member in Split(purpose.Leader)) yield return (purpose.For(member), item++);
        }
    }

    /// <returns>All puts of the leader's group, which may have been split before.</returns>
    public PendingPut[] Split(PendingPut leader)
    {
        if (leader.Group!.Members is { } before) return before;
        var members = leader.Group.Split(leader, checks);
        // Answers may come when the puts are over, or were lost in a restart.
        if (!pending.Contains(leader)) return members;
        foreach (var member in members.AsSpan(1)) pending.Add(member);
        return members;
    }

    /// <summary>Call before time passes or the view changes: both may mean something else for each put.</summary>
    public void SplitAll()
    {
        foreach (var request in pending.All)
            if (request is PendingPut { Whole: not null } leader) Split(leader);
    }

    private bool TryMint(PendingPut leader, PutGroup group, TimeSpan now)
    {
        if (!asks.TryMint(group.Mints, new Purpose(leader))) return false;
        foreach (var put in group.Requests)
        {
            lastWrites.Wrote(put.Key, now);
            recentWrites.Begun(put.WriteId);
        }
        return true;
    }
}
