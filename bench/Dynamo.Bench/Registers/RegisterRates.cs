using Dynamo.Bench.Large;
using Dynamo.Client;
using Etcdserverpb;
using Google.Protobuf;
using EtcdCompare = Etcdserverpb.Compare;

namespace Dynamo.Bench.Registers;

/// <summary>The rates of gets, and of a get with its compare-and-set, in both systems in turns.</summary>
internal sealed class RegisterRates(LoadedSystem dynamo, LoadedSystem etcd, int rounds, CancellationToken cancellation)
{
    private readonly DataSet _data = dynamo.Data;
    private int _lastKey;

    public async Task RunAsync()
    {
        Console.WriteLine($"| {Throughput.Heading} | AkkaDynamo | etcd | Ratio |");
        Console.WriteLine("|---|---|---|---|");
        var claims = await dynamo.ForEachAsync(0, _data.Keys, ClaimAsync);
        var etcdClaims = await etcd.ForEachAsync(0, _data.Keys, key => SwapInEtcdAsync(key, revision: 0));
        Console.WriteLine($"| Puts if absent, once | {claims} | {etcdClaims} | |");
        await CompareAsync("Gets", GetAsync, GetRevisionAsync);
        await CompareAsync("A get and its compare-and-set", UpdateAsync, UpdateInEtcdAsync);
        Console.WriteLine($"Requests that were retried: {dynamo.Retries}; in etcd: {etcd.Retries}");
    }

    private static DynamoKey KeyOf(string name) => new(name, RegistersCommand.Bucket);

    private async Task CompareAsync(string name, Func<string, Task> inDynamo, Func<string, Task> inEtcd)
    {
        var phases = await Turns.AlternateAsync(rounds, [() => TurnAsync(dynamo, inDynamo), () => TurnAsync(etcd, inEtcd)]);
        Console.WriteLine($"| {name} | {phases[0]} | {phases[1]} | {phases[0].RatioTo(phases[1])} |");
    }

    // The keys come in their scrambled order, so that no two requests in flight share one.
    private Task<Throughput> TurnAsync(LoadedSystem system, Func<string, Task> operation) => system.RunOnNumbersAsync(
        Task.Delay(Turns.Turn, cancellation), count: 1,
        _ => operation(DataSet.KeyOf(Interlocked.Increment(ref _lastKey) % _data.Keys)));

    private async Task ClaimAsync(string key)
    {
        var claim = await dynamo.Dynamo.TryPutIfAbsentAsync(KeyOf(key), _data.NextValue());
        // A retry may find its own first attempt.
        if (claim.Error is { } error and not DynamoConditionException) throw error;
    }

    private async Task<DynamoContext> GetAsync(string key)
    {
        var got = await dynamo.Dynamo.GetAsync(KeyOf(key));
        return got.IsFound ? got.Context : throw new BenchException($"{key} was put, and is not found");
    }

    private async Task UpdateAsync(string key)
    {
        var context = await GetAsync(key);
        await dynamo.Dynamo.PutIfUnchangedAsync(KeyOf(key), _data.NextValue(), context);
    }

    private async Task<long> GetRevisionAsync(string key)
    {
        var range = await etcd.EtcdClient.GetAsync(new RangeRequest { Key = ByteString.CopyFromUtf8(key) });
        return range.Kvs is [var found] ? found.ModRevision : throw new BenchException($"{key} is not found in etcd");
    }

    private async Task UpdateInEtcdAsync(string key)
    {
        var revision = await GetRevisionAsync(key);
        if (!await SwapInEtcdAsync(key, revision)) throw new BenchException($"{key} has changed in etcd");
    }

    private async Task<bool> SwapInEtcdAsync(string key, long revision)
    {
        var name = ByteString.CopyFromUtf8(key);
        var isUnchanged = new EtcdCompare { Key = name, Target = EtcdCompare.Types.CompareTarget.Mod, ModRevision = revision };
        var put = new PutRequest { Key = name, Value = ByteString.CopyFrom(_data.NextValue()) };
        var transaction = new TxnRequest { Compare = { isUnchanged }, Success = { new RequestOp { RequestPut = put } } };
        return (await etcd.EtcdClient.TransactionAsync(transaction)).Succeeded;
    }
}
