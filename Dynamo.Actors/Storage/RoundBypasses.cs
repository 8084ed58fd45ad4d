using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>
/// Finds the writes that would bypass the rounds of a linearizable bucket: those of a coordinator that did not know the
/// option yet, and of a linked site. Repairs only copy the records that rounds have made.
/// </summary>
internal static class RoundBypasses
{
    public static bool HasBypass(this ClusterState state, WriteBatch writes, IActorRef sender) =>
        state.BucketTable.Linearizable.Count > 0 && writes.Items.Any(item => state.IsBypass(item, writes, sender));

    public static bool IsBypass(this ClusterState state, WriteItem item, WriteBatch writes, IActorRef sender)
    {
        var isFromProgram = writes.Stamp is null && sender.Path.Address.HasGlobalScope;
        return (isFromProgram || item.Cause is WriteCause.Put or WriteCause.Link) && IsGuarded(state, item.Key);
    }

    /// <summary>The batch's mutations, with a refusal in place of each bypass.</summary>
    public static ImmutableArray<Mutation> GuardedMints(this ClusterState state, MintBatch mints)
    {
        var mutations = StoreBatches.Mints(mints);
        if (state.BucketTable.Linearizable.Count == 0) return mutations;
        return ImmutableArray.CreateRange(mutations, mint => IsGuarded(state, mint.Key.Key) ? new Refusal(mint.Key) : mint);
    }

    private static bool IsGuarded(ClusterState state, StorageKey key) =>
        state.LinearizabilityOf(key.Bucket) != Linearizability.Off;

    private sealed record Refusal(RecordKey Key) : Mutation(Key)
    {
        public override Applied Apply(Record current, MintingStore store) => new(Key, current, current)
        {
            Refusal = new MintRefusal(IsCondition: false, $"bucket {Key.Key.Bucket} is becoming linearizable: try again"),
        };
    }
}
