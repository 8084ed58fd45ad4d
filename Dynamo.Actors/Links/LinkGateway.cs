using System.Collections.Immutable;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Reaper;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Serves other data centres' records and comparisons, for any key. Nothing that it stores is journalled.</summary>
internal sealed class LinkGateway(LinkNode node)
{
    private static readonly TimeSpan FirstPoll = TimeSpan.FromMilliseconds(4);
    private static readonly TimeSpan LastPoll = TimeSpan.FromMilliseconds(256);

    private TimeSpan? _stableSince;

    private TombstoneRound Tombstones => new(node.Settings, node.System, node.View);

    public void ViewChanged() =>
        _stableSince = node.IsServing && Tombstones.Rules.IsPossible ? _stableSince ?? node.Now : null;

    public async Task<IWireMessage> ServeAsync(IWireMessage request) => request switch
    {
        LinkSets { Purpose: SetsPurpose.Store } sets => new LinkResults(await StoreAsync(sets.Items)),
        LinkSets { Purpose: SetsPurpose.Await, Items: [var write] } => new LinkResults([await AwaitAsync(write)]),
        // As at the reaper, messages that waited for an unreachable member get a whole grace period to arrive.
        LinkSets { Purpose: SetsPurpose.Witness or SetsPurpose.Reap } sets
            when !(node.Now - _stableSince >= node.Settings.Tombstones.Grace) => All(sets, false),
        LinkSets { Purpose: SetsPurpose.Witness } sets =>
            new LinkResults(await node.InTurn(Tombstones.WitnessAsync(sets.Items))),
        LinkSets { Purpose: SetsPurpose.Reap } sets => All(sets, await node.InTurn(Tombstones.ReapAsync(sets.Items))),
        _ => node.ComparerOf(PartitionOf(request)) is { } owner
            ? await node.AskAsync<IWireMessage>(node.LinksOf(owner), request, node.Settings.Links.Timeout)
            : throw new LinkException($"all owners of a partition are down in {node.Name}"),
    };

    /// <inheritdoc cref="SerialQuery"/>
    public async Task<LinkResults> VetAsync(string peer, SerialQuery query)
    {
        var admitted = SiteSerial.Admit(node.View.State, peer, query.Pair, query.Number, query.Floor);
        if (admitted is not null) await node.AdoptAsync(admitted);
        return new([admitted is not null]);
    }

    /// <summary>A step of a comparison, which a gateway has passed to this owner.</summary>
    public async Task<IWireMessage> CompareAsync(IWireMessage request)
    {
        var partition = PartitionOf(request);
        switch (request)
        {
            case LinkSets offers:
                node.DemandComplete(partition, offers.Store);
                return new LinkResults([.. offers.Items.Select(Has)]);
            case LinkSettle settle:
                await SettleAsync(partition, settle.Store);
                return new LinkResults([]);
            default: return await node.HashesAsync((LinkTree)request);
        }
    }

    private static LinkResults All(LinkSets sets, bool result) => new([.. sets.Items.Select(_ => result)]);

    private int PartitionOf(IWireMessage request) => request switch
    {
        LinkSets { Purpose: SetsPurpose.Offer, Items: [var first, ..] } => node.View.Ring.PartitionOf(first.Key.Token),
        LinkTree { Nodes.Partition: var partition } when partition < node.View.Ring.PartitionCount => partition,
        LinkSettle { Partition: var partition } when partition < node.View.Ring.PartitionCount => partition,
        _ => throw new LinkException($"a link does not carry this {request.GetType().Name}"),
    };

    private bool Has(KeySet offer) => node.Engine.Digest(new RecordKey(offer.Key)) is var digest and not 0
        && (digest == VersionCodec.Digest(offer.Key, offer.Set)
            || TreeDescent.Has(node.Engine.Read(new RecordKey(offer.Key)).Versions, offer.Set));

    private async Task SettleAsync(int partition, StoreId store)
    {
        node.DemandComplete(partition, store);
        var owners = node.Owners.Owners(partition).Where(node.View.IsHealthy).ToArray();
        await node.ReconcileAsync(partition, owners);
        node.DemandComplete(partition, store);
        var state = node.View.State;
        if (!state.Quorums(node.Settings.Bucket).All(quorum => Placement.For(state, partition, quorum.N).IsWritten(owners, quorum.W)))
            throw new LinkException($"too few replicas of a partition are up in {node.Name}");
    }

    // No fallback takes part: the sender keeps the record, and a confirmed write must be readable.
    private async Task<ImmutableArray<bool>> StoreAsync(ImmutableArray<KeySet> items)
    {
        var replicas = ImmutableArray.CreateRange(items, item => node.Owners.For(item.Key));
        var options = ImmutableArray.CreateRange(items, item => node.View.State.OptionsOf(item.Key.Bucket, node.Settings.Bucket));
        var stored = await ReplicaWrites.SendAsync(
            [.. items.Select((item, i) => new WriteItem(item.Key, item.Set, null, options[i].Conflicts, WriteCause.Link))],
            i => replicas[i].Recipients.Where(node.View.IsHealthy), node.WriteAsync);
        return [.. replicas.Select((set, i) => set.IsWritten([.. stored[i]], options[i].Quorum.W))];
    }

    // The write itself comes from its coordinator's journal, perhaps through another gateway.
    private async Task<bool> AwaitAsync(KeySet write)
    {
        var (replicas, holders) = (node.Owners.For(write.Key), new List<NodeId>());
        var w = node.View.State.OptionsOf(write.Key.Bucket, node.Settings.Bucket).Quorum.W;
        for (var pause = FirstPoll; pause <= LastPoll && !replicas.IsWritten(holders, w); pause *= 2)
        {
            await node.PauseAsync(pause);
            var held = await node.AskHealthyAsync(replicas.Recipients.Except(holders), async replica =>
                await node.InTurn(ReplicaReads.ReadAsync(
                    node.ActorOf(replica, NodePaths.Replica), write.Key, hintFor: null, node.Settings.Request.ReplicaTimeout))
                ?? throw new LinkException($"node {replica} cannot read the record"));
            holders.AddRange(held.Keys.Where(replica => held[replica]?.Clock.Covers(write.Set.Clock) == true));
        }
        return replicas.IsWritten(holders, w);
    }
}
