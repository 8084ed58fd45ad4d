using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// Makes sure that owners hold local records: compares digests, then sends the records that differ. Call both steps
/// from the actor, because sending reads the store.
/// </summary>
internal sealed class OwnerCopies(
    DynamoSettings settings, IStorageEngine engine, DamagedRecords damaged, BackgroundPace pace, ActorSystem system)
{
    private TimeSpan _pause;

    /// <summary>The pause that the throttle demands for the records sent since the last call.</summary>
    public TimeSpan TakePause()
    {
        (var pause, _pause) = (_pause, TimeSpan.Zero);
        return pause;
    }

    /// <returns>The records that each owner lacks or holds in another version.</returns>
    public Task<OwnersPart[]> CompareAsync(IEnumerable<OwnersPart> parts, ClusterView view) =>
        Task.WhenAll(parts.Select(async part =>
        {
            if (part.Records.IsEmpty) return part;
            var request = new KeyStatesRequest([.. part.Records.Select(held => held.Key)]);
            var response = await ReplicaOf(part.Owner, view).Ask<KeyStates>(request, settings.Request.Timeout);
            var differing = OwnerProof.Differing(part.Records, [.. response.States.Select(state => state.Digest)]);
            return part with { Records = differing ?? part.Records };
        }));

    /// <returns>The keys that each owner still does not hold.</returns>
    public Task<ImmutableArray<StorageKey>[]> SendAsync(IEnumerable<OwnersPart> parts, ClusterView view) =>
        Task.WhenAll(parts.Select(part => SendAsync(part, view)));

    private async Task<ImmutableArray<StorageKey>> SendAsync(OwnersPart part, ClusterView view)
    {
        var (sent, items) = (new List<KeySummary>(), new List<WriteItem>());
        foreach (var held in engine.Preloading(part.Records, held => new(new RecordKey(held.Key))))
        {
            if (damaged.TryRead(engine, new RecordKey(held.Key)) is not { Versions: { IsEmpty: false } set }) continue;
            sent.Add(held);
            items.Add(new(held.Key, set, null, view.State.ModeOf(held.Key, settings.Bucket), WriteCause.Transfer));
        }
        if (sent.Count > 0) _pause = pace.Charge(sent.Count, sent.Sum(s => s.Bytes), system.Scheduler.MonotonicClock);
        var outcomes = await LargeSets.WriteAsync(
            ReplicaOf(part.Owner, view), items, settings.Limits.BatchBytes, settings.Request.Timeout);
        var refused = OwnerProof.Missing([.. sent], [.. outcomes.Select(o => o != WriteOutcome.Refused)]);
        return [.. refused, .. part.Records.Except(sent).Select(unread => unread.Key)];
    }

    private IActorRef ReplicaOf(NodeId node, ClusterView view) =>
        NodePaths.Of(system, node, view.AddressOf(node)!.Value, NodePaths.Replica);
}
