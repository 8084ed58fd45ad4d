using System.Collections.Immutable;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Puts of one message that share the coordination of the first one, their leader (docs/decisions/requests.md). Its effects are carried out for all, and it
/// hears of the answers that all got alike. Anything else splits the group.
/// </summary>
/// <param name="mints">One for each request.</param>
/// <param name="view">That in which the puts began. An answer may split them when the coordinator has another one, or none after a restart.</param>
internal sealed class PutGroup(PutRequest[] requests, ImmutableArray<MintItem> mints, BucketOptions bucket, ClusterView view)
{
    // Empty until the own store has answered.
    private ReadOnlyMemory<Applied> _applied;
    private Bundle<WriteItem>? _writes;

    public PutRequest[] Requests => requests;

    public Bundle<MintItem> Mints => ReplicaAsks.Bundle(mints);

    /// <summary>The sets that the own store made, for a primary.</summary>
    public Bundle<WriteItem> Writes => _writes ??= MakeWrites();

    /// <summary>Each put on its own, the leader first; null: the group is not split.</summary>
    public PendingPut[]? Members { get; private set; }

    /// <summary>Takes what the own store made of the writes. As for a put on its own, the first answer counts.</summary>
    /// <param name="first">The leader's place in the batch.</param>
    /// <returns>False: the results call for different decisions.</returns>
    public bool TryTake(ImmutableArray<Applied> batch, int first)
    {
        var applied = batch.AsMemory().Slice(first, requests.Length);
        if (!SharedCoordination.AreTakenAlike(applied.Span, bucket)) return false;
        if (_applied.IsEmpty) _applied = applied;
        return true;
    }

    /// <inheritdoc cref="PutCoordination.Seen"/>
    public CausalContext SeenBy(int member) => _applied.Span[member].SeenBy(mints[member].Mint.Write.Context);

    /// <summary>Gives each put a coordination of its own, which is as far as the leader's.</summary>
    public PendingPut[] Split(PendingPut leader, RequestChecks checks)
    {
        var members = new PendingPut[requests.Length];
        members[0] = leader;
        for (var i = 1; i < members.Length; i++)
        {
            var (put, write) = (requests[i], mints[i].Mint.Write);
            var coordination = leader.Coordination.CopyFor(put.Key, write.Context, _applied.IsEmpty ? null : _applied.Span[i], checks.DeadlineOf(put, leader.Came), view);
            members[i] = new PendingPut(put, leader.Client, leader.Came, coordination, write, bucket.Conflicts, terms: null) { Began = leader.Began };
        }
        return Members = members;
    }

    private Bundle<WriteItem> MakeWrites()
    {
        var items = Arrays.New(requests.Length, out Span<WriteItem> places);
        var applied = _applied.Span;
        for (var i = 0; i < places.Length; i++) places[i] = new WriteItem(requests[i].Key, applied[i].Versions, hintFor: null, bucket.Conflicts, WriteCause.Put);
        return ReplicaAsks.Bundle(items);
    }
}
