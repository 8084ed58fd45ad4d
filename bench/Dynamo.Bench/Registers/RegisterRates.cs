using Dynamo.Bench.Large;

namespace Dynamo.Bench.Registers;

/// <summary>The rates of requests for distinct keys and for one hot key, in both systems in turns.</summary>
internal sealed class RegisterRates(IRegisters dynamo, IRegisters etcd, int rounds, CancellationToken cancellation)
{
    private static readonly string HotKey = DataSet.KeyOf(0);

    private readonly int _keys = dynamo.System.Data.Keys;
    private int _lastKey;

    public async Task RunAsync()
    {
        foreach (var store in new[] { dynamo, etcd }) await store.System.ForEachAsync(0, _keys, store.ClaimAsync);
        Console.WriteLine($"| {Throughput.Heading} | AkkaDynamo | etcd | Ratio |");
        Console.WriteLine("|---|---|---|---|");
        await CompareAsync("Gets", store => TurnAsync(store, () => store.GetAsync(NextKey())));
        await CompareAsync("A get and its swap", store => SwapsAsync(store, NextKey));
        await CompareAsync("Claims of new keys", store => TurnAsync(store, () => store.ClaimAsync(NewKey())));
        await CompareAsync("Swaps of one key by 64 writers", store => SwapsAsync(store, () => HotKey));
        await CompareAsync("Swaps of one writer beside 64 readers", SwapsBesideReadersAsync);
        Console.WriteLine($"Requests that were retried: {dynamo.System.Retries}; in etcd: {etcd.System.Retries}");
    }

    private async Task CompareAsync(string name, Func<IRegisters, Task<Throughput>> turn)
    {
        var phases = await Turns.AlternateAsync(rounds, [() => turn(dynamo), () => turn(etcd)]);
        Console.WriteLine($"| {name} | {phases[0]} | {phases[1]} | {phases[0].RatioTo(phases[1])} |");
    }

    private Task<Throughput> TurnAsync(IRegisters store, Func<Task> operation) =>
        store.System.RunOnNumbersAsync(Task.Delay(Turns.Turn, cancellation), count: 1, _ => operation());

    // Only the swaps that succeed count.
    private async Task<Throughput> SwapsAsync(IRegisters store, Func<string> nextKey)
    {
        var swaps = 0L;
        var turn = await TurnAsync(store, async () =>
        {
            if (await store.GetAndSwapAsync(nextKey())) Interlocked.Increment(ref swaps);
        });
        return turn with { Operations = swaps };
    }

    private async Task<Throughput> SwapsBesideReadersAsync(IRegisters store)
    {
        var readers = TurnAsync(store, () => store.GetAsync(HotKey));
        var swaps = 0L;
        while (!readers.IsCompleted)
        {
            if (await store.GetAndSwapAsync(HotKey)) swaps++;
        }
        return await readers with { Operations = swaps };
    }

    // The keys come in their scrambled order, so that no two requests in flight share one.
    private string NextKey() => DataSet.KeyOf(Interlocked.Increment(ref _lastKey) % _keys);

    private string NewKey() => DataSet.KeyOf(_keys + Interlocked.Increment(ref _lastKey));
}
