using System.Collections.Immutable;
using Dynamo.Actors.Storage;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Compares one partition's hash tree with another data centre's, and sends the records that it lacks.</summary>
internal sealed class PartitionPush(LinkNode node, LinkChannel channel, int partition, RefusalBudget budget)
{
    private const int PageKeys = 500;

    private StoreId? _peerStore;
    private int _refused;

    /// <summary>Also shows that a write quorum of the peer has all that any replica here had at the start.</summary>
    /// <param name="start">Of the proof.</param>
    /// <param name="proven">The start of the partition's latest proof.</param>
    /// <param name="syncs">Null: not every member has reported that it holds no partition of others.</param>
    /// <returns>The start, or that of an earlier proof if an owner has been down since that one.</returns>
    public async Task<TimeSpan> ProveAsync(TimeSpan start, TimeSpan? proven, OwnerSyncs? syncs)
    {
        var (state, owners, store) = (node.View.State, node.Owners.Owners(partition), node.Engine.Store);
        var (first, last) = node.View.Ring.Tokens(partition);
        var excused = CleanStops.Excused(node.Owners);
        var needed = owners.RemoveAll(owner => state.IsGone(owner) || owner == excused);
        node.DemandComplete(partition, store);
        var down = needed.RemoveAll(node.View.IsHealthy);
        if (!down.IsEmpty && (syncs is null || needed[0] != node.View.Self)) throw new LinkException(WhyDown(down[0]));
        var others = node.Members.Except(owners).Except(node.Owners.ReceiversOf(partition));
        foreach (var former in others.Where(member => syncs is null && member != excused).ToArray())
        {
            var held = await node.AskAsync<ScanPage>(
                node.ActorOf(former, NodePaths.Replica), new ScanRequest(first, last, null, 1));
            if (!held.Keys.IsEmpty) throw new LinkException($"node {former} has not finished its handoff");
        }
        foreach (var owner in needed.Except(down).Where(owner => !(syncs?.CompleteBefore(partition, owner) >= start)))
        {
            await node.ReconcileAsync(partition, [owner]);
            syncs?.Synced(partition, owner, start);
        }
        var reached = down.IsEmpty ? start : syncs?.CompleteBefore(partition, needed);
        if (reached is null || (reached < start && reached <= proven)) throw new LinkException(WhyDown(down[0]));
        await RunAsync();
        await channel.AskAsync<LinkResults>(new LinkSettle(partition, _peerStore!.Value));
        node.DemandComplete(partition, store);
        if (!node.Owners.Owners(partition).SequenceEqual(owners) || needed.FirstOrDefault() != node.View.Self)
            throw new LinkException("the owners of a partition have changed");
        return reached.Value;
    }

    public async Task RunAsync()
    {
        var descent = new TreeDescent(partition, node.View.Ring.PartitionCount);
        while (descent.Next is var (level, indexes))
        {
            var nodes = new TreeNodes(partition, level, indexes);
            var ours = await node.HashesAsync(new LinkTree(channel.Peer, nodes));
            var theirs = await channel.AskAsync<LinkHashes>(new LinkTree(node.Name, nodes));
            if ((_peerStore ??= theirs.Store) != theirs.Store)
                throw new LinkException("the owners of a partition have changed");
            descent.Compare(ours.Hashes, theirs.Hashes);
        }
        // Under load, a few keys differ only because they are in flight. An offer finds them there.
        var ranges = descent.Ranges();
        var absent = ranges.FindAll(range => range.IsEmptyThere && node.Links.IsSeeding(channel.Peer));
        foreach (var keys in KeysIn(absent).Chunk(PageKeys)) await PushAsync(keys);
        foreach (var keys in KeysIn(ranges.Except(absent)).Chunk(PageKeys)) await PushAsync(await OfferAsync(keys));
        if (_refused > 0) throw Refusal();
    }

    private string WhyDown(NodeId owner) => $"node {owner} of {node.Name} is down";

    private IEnumerable<StorageKey> KeysIn(IEnumerable<DifferingRange> ranges)
    {
        foreach (var (first, last, _) in ranges)
        {
            var range = new KeyRange(first, last);
            while (node.Damaged.ScanSummaries(node.Engine, range, PageKeys, () => _refused++) is [.., var end] page)
            {
                foreach (var summary in page.Where(summary => channel.Carries(summary.Key) && IsAllowed(summary.Key)))
                    yield return summary.Key;
                range = range with { After = end.Key };
            }
        }
    }

    /// <returns>The keys whose records the peer lacks.</returns>
    private async Task<StorageKey[]> OfferAsync(StorageKey[] keys)
    {
        var lacking = new List<StorageKey>();
        for (var next = 0; next < keys.Length;)
        {
            var offers = Read(keys, ref next, TreeDescent.OfferOf);
            if (offers.IsEmpty) continue;
            var has = await channel.SendAsync(new LinkSets(SetsPurpose.Offer, offers, _peerStore!.Value));
            lacking.AddRange(offers.Where((_, i) => !has[i]).Select(offer => offer.Key));
        }
        return [.. lacking];
    }

    private async Task PushAsync(StorageKey[] keys)
    {
        for (var next = 0; next < keys.Length;)
        {
            var records = Read(keys, ref next, set => set);
            var resumeAt = node.Now + node.Pace.Charge(records.Length, records.Sum(record => record.Set.Bytes), node.Now);
            var refused = await channel.PushAsync(records);
            _refused += refused.Count;
            foreach (var (key, set) in records) budget.Count(key.Bucket, RecordSizes.Of(key, set), !refused.Contains(key));
            await node.PauseAsync(resumeAt - node.Now);
        }
    }

    // Reads one batch just before it is sent: a record that was kept across an await might outlive its tombstone.
    private ImmutableArray<KeySet> Read(StorageKey[] keys, ref int next, Func<VersionSet, VersionSet> select)
    {
        var (batch, room) = (ImmutableArray.CreateBuilder<KeySet>(), new ByteBudget(channel.BatchBytes));
        foreach (var key in node.Engine.Preloading(keys[next..], key => new(new RecordKey(key))))
        {
            if (room.IsFull) break;
            var record = IsAllowed(key) ? node.Damaged.TryRead(node.Engine, new RecordKey(key)) : null;
            if (record is null) _refused++;
            if (record is { Versions.IsEmpty: false } && select(record.Versions) is var set)
            {
                if (!room.TryTake(RecordSizes.Of(key, set))) break;
                batch.Add(new KeySet(key, set));
            }
            next++;
        }
        return batch.DrainToImmutable();
    }

    // A skipped key counts as refused.
    private bool IsAllowed(StorageKey key)
    {
        if (!budget.HasRefusals || budget.Allows(key.Bucket)) return true;
        _refused++;
        return false;
    }

    private LinkException Refusal() => new(channel.Life.Facts is { Refusal: not "" and var reason }
        ? $"{channel.Peer} refuses writes: {reason}"
        : $"some keys are unreadable here or reach no write quorum in {channel.Peer}");
}
