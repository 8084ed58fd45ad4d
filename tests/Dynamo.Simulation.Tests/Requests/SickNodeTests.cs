using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>One node is slow or stutters, under an open loop of requests for keys whose first replica it is.</summary>
[Trait("Level", "Soak")]
public sealed class SickNodeTests : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly SimWorld _world = new(seed: 1);
    private readonly SimCluster _cluster;
    private readonly DynamoClient _client;
    private readonly SimNode _sick;
    private readonly Queue<string> _keys;

    // Puts that the sick node got from clients, and that the other nodes got from a peer.
    private int _putsAtSick, _relayed;

    public SickNodeTests()
    {
        _cluster = new SimCluster(_world, new SimOptions(Nodes: 4));
        _client = _cluster.Client("c1", resendsPuts: false);
        _world.RunFor(TimeSpan.FromSeconds(5));
        _sick = _cluster.Nodes[0];
        var ring = _cluster.State.Ring.Serving;
        _keys = new(Enumerable.Range(0, 8000).Select(i => $"k{i}")
            .Where(key => ring.Walk(ring.PartitionOf(StorageKey.Of(key).Token))[0] == _sick.Id));
        _world.Arrived = (process, message) =>
        {
            var puts = (message as ClientBatch)?.Requests.OfType<PutRequest>().ToArray() ?? [];
            if (process == _sick.Process) _putsAtSick += puts.Count(put => !put.IsForwarded);
            else _relayed += puts.Count(put => put.IsForwarded);
        };
        // The client meets all nodes, and the nodes time each other.
        var others = 0;
        Run(1, () => Put($"other{others++}"));
        Run(1, Put);
    }

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(2000, 0)]
    [InlineData(0, 400)]
    public void Puts_go_around_a_slow_disk_and_return_to_it(int stallMs, int slownessMs)
    {
        (_sick.Disk.Stall, _sick.Disk.Slowness) = (TimeSpan.FromMilliseconds(stallMs), TimeSpan.FromMilliseconds(slownessMs));
        var onset = Run(4, Put);
        var later = Run(4, Put);
        Assert.InRange(onset.Max(), 0, 60);
        Assert.InRange(later.Max(), 0, 15);

        (_sick.Disk.Stall, _sick.Disk.Slowness) = (TimeSpan.Zero, TimeSpan.Zero);
        Assert.InRange(Run(12, Put).Max(), 0, 15);
        (_putsAtSick, _relayed) = (0, 0);
        Assert.Equal((Run(1, Put).Length, 0), (_putsAtSick, _relayed));
    }

    [Fact]
    public void Requests_go_around_a_node_that_stutters_and_return_to_it()
    {
        var stutters = true;
        Stutter();
        Run(3, Put);
        _putsAtSick = 0;
        Assert.InRange(Run(3, Put).Max(), 0, 60);
        Assert.InRange(Run(2, () => _client.GetAsync(_keys.Dequeue())).Max(), 0, 60);
        Assert.Equal(0, _putsAtSick);

        stutters = false;
        Run(7, Put);
        _putsAtSick = 0;
        Assert.Equal(Run(1, Put).Length, _putsAtSick);

        void Stutter()
        {
            if (!stutters) return;
            _sick.Process.Pause();
            _world.At(TimeSpan.FromMilliseconds(200), _sick.Process.Resume);
            _world.At(TimeSpan.FromSeconds(1), Stutter);
        }
    }

    [Fact]
    public void A_put_that_left_a_stalled_disk_does_not_return_as_a_sibling()
    {
        var (key, context) = (_keys.Dequeue(), DynamoContext.None);
        _sick.Disk.Stall = TimeSpan.FromSeconds(2);
        // This commit stalls, so the next put waits in the store's queue. The client has not noticed yet.
        _cluster.Finish(Put());
        for (byte value = 0; value < 3; value++) context = _cluster.Run(_client.PutAsync(key, new[] { value }, context), Limit).Context;
        Assert.NotEqual(0, _relayed);
        _sick.Disk.Stall = TimeSpan.Zero;
        _world.RunFor(TimeSpan.FromSeconds(5));
        Assert.Equal([2], Assert.Single(_sick.Engine!.Read(new RecordKey(StorageKey.Of(key))).Versions.Siblings).Value.ToArray());
    }

    [Fact]
    public void Updates_that_leave_a_slow_disk_count_once()
    {
        var key = _keys.Dequeue();
        _sick.Disk.Stall = TimeSpan.FromSeconds(2);
        var latencies = Run(6, () => _client.ApplyAsync(key, DynamoUpdate.Increment()));
        _sick.Disk.Stall = TimeSpan.Zero;
        _world.RunFor(TimeSpan.FromSeconds(6));
        // The first update is in the commit that stalls.
        Assert.InRange(latencies.Skip(1).Max(), 0, 150);
        Assert.Equal(latencies.Length, _cluster.Run(_client.GetCounterAsync(key), Limit));
    }

    [Fact]
    public void Conditional_puts_keep_one_winner_on_a_slow_disk()
    {
        var rival = _cluster.Client("c2", resendsPuts: false);
        _sick.Disk.Stall = TimeSpan.FromMilliseconds(300);
        Run(2, Put);
        Assert.NotEqual(0, _relayed);
        _relayed = 0;
        foreach (var key in _keys.Take(5))
            Assert.Single(_cluster.Run(Task.WhenAll(ClaimAsync(_client, key), ClaimAsync(rival, key)), Limit), won => won);
        Assert.Equal(0, _relayed);
    }

    private static async Task<bool> ClaimAsync(DynamoClient client, string key)
    {
        try
        {
            await client.PutIfAbsentAsync(key, "mine"u8.ToArray());
            return true;
        }
        catch (DynamoConditionException)
        {
            return false;
        }
    }

    private Task Put() => Put(_keys.Dequeue());

    private Task Put(string key) => _client.PutAsync(key, "value"u8.ToArray(), DynamoContext.None);

    /// <returns>The latency of each request, in ms.</returns>
    private double[] Run(int seconds, Func<Task> request)
    {
        // xunit gives each test method a synchronization context, in which a request would end on another thread.
        _world.Enter();
        var requests = new List<Task<double>>();
        for (var end = _world.Now + TimeSpan.FromSeconds(seconds); _world.Now < end; _world.RunFor(Interval))
            requests.Add(TimeAsync(request));
        return _cluster.Run(Task.WhenAll(requests), Limit);
    }

    private async Task<double> TimeAsync(Func<Task> request)
    {
        var start = _world.Now;
        await request();
        return (_world.Now - start).TotalMilliseconds;
    }
}
