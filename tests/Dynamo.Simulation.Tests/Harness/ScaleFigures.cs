using Akka.Actor;
using Dynamo.Client;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>For bench/README.md: counts the messages and payload bytes that the real actors exchange, by cluster size.</summary>
internal sealed class ScaleFigures
{
    public const string Word = "scale";
    private const int KeysPerNode = 20, DeletesPerSecond = 10;
    private static readonly (int Nodes, int Partitions)[] Sizes = [(5, 256), (30, 256), (100, 1024)];
    private readonly SimWorld _world = new(1);
    private Dictionary<Type, (long Messages, long Bytes)> _counts = [];

    public static void Print()
    {
        var columns = Array.ConvertAll(
            Sizes, size => OwnThread.Run(() => new ScaleFigures().Measure(size.Nodes, size.Partitions).ToArray()));
        var heads = Sizes.Select(size => $"{size.Nodes} / {size.Partitions:n0}");
        Console.WriteLine($"| Nodes / partitions | {string.Join(" | ", heads)} |");
        Console.WriteLine($"|---|{string.Concat(Sizes.Select(_ => "---|"))}");
        foreach (var (row, (name, _)) in columns[0].Index())
            Console.WriteLine($"| {name} | {string.Join(" | ", columns.Select(column => column[row].Value))} |");
    }

    private static bool IsGossip(Type type) => type.IsAssignableTo(typeof(IGossip));

    private static bool IsReaping(Type type) =>
        type == typeof(KeyStatesRequest) || type == typeof(KeyStates) || type == typeof(ReapBatch) || type == typeof(WriteAnswers);

    // A short grace saves virtual time. The last row scales the roll calls to the shipped grace.
    private IEnumerable<(string Name, string Value)> Measure(int nodes, int partitions)
    {
        using var cluster = new SimCluster(_world, new SimOptions(nodes, Partitions: partitions)
        {
            Grace = TimeSpan.FromSeconds(8),
            LastOverrides = "dynamo { cluster.seeds = [\"n1:7100\"], gossip.watchers = 8, tombstones.interval = 1s }",
        });
        var client = cluster.Client("c1", resendsPuts: false);
        var serializer = new DynamoSerializer((ExtendedActorSystem)_world.Network.Process("c1").System!);
        _world.RunFor(TimeSpan.FromSeconds(25));
        _world.Arrived = (_, message) =>
        {
            var (messages, bytes) = _counts.GetValueOrDefault(message.GetType());
            _counts[message.GetType()] = (messages + 1, bytes + serializer.ToBinary(message).Length);
        };

        _world.RunFor(TimeSpan.FromSeconds(10));
        var (idle, idleGossip) = (Sum(_ => true), Sum(IsGossip));
        yield return ("Idle, per node and second: messages; bytes", Per(idle, 10 * nodes));

        DynamoKey[] keys = [.. Enumerable.Range(0, KeysPerNode * nodes).Select(i => new DynamoKey($"key-{i}"))];
        foreach (var some in keys.Chunk(nodes))
            cluster.Finish(Task.WhenAll([.. some.Select(key => client.PutAsync(key, new byte[100], DynamoContext.None))]));
        _world.RunFor(TimeSpan.FromSeconds(1));
        (_counts, var began) = ([], _world.Now);
        foreach (var some in keys.Chunk(nodes)) cluster.Finish(Task.WhenAll([.. some.Select(key => client.RemoveAsync(key))]));
        _world.RunFor(TimeSpan.FromMilliseconds(200));
        var requests = Sum(type => !IsGossip(type) && !type.Name.StartsWith("Tree", StringComparison.Ordinal));
        yield return ("Read and delete one key", Per(requests, keys.Length));

        var early = Sum(IsGossip).Bytes;
        _counts = [];
        Assert.Empty(Simulation.Await(cluster, Scenario.Usual, () =>
            cluster.Members.Where(node => node.Engine!.Tombstones > 0).Select(node => $"{node.Id} still has tombstones")));
        var calls = new RollCalls(cluster.Nodes[0].FullState).Stamp.Call;
        var perCall = (early + Sum(IsGossip).Bytes - (idleGossip.Bytes / 10 * (_world.Now - began).TotalSeconds)) / calls / nodes;
        var period = 15 * Math.Max(1, nodes / 10);
        yield return ("Reap one key", Per(Sum(IsReaping), keys.Length));
        yield return ("A roll call, per node: bytes; seconds to the next", $"{perCall:n0}; {period}");
        yield return ($"Bytes per reaped key with roll calls, at {DeletesPerSecond} deletes per node and second",
            $"{((double)Sum(IsReaping).Bytes / keys.Length) + (perCall / period / DeletesPerSecond):n0}");
    }

    private static string Per((long Messages, long Bytes) sum, double count) => $"{sum.Messages / count:0.0}; {sum.Bytes / count:n0}";

    private (long Messages, long Bytes) Sum(Func<Type, bool> counts) => _counts.Where(kind => counts(kind.Key))
        .Aggregate((0L, 0L), (sum, kind) => (sum.Item1 + kind.Value.Messages, sum.Item2 + kind.Value.Bytes));
}
