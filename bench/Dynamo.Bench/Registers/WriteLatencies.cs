using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Client;
using Dynamo.Client.DataTypes;

namespace Dynamo.Bench.Registers;

/// <summary>The median latency of each kind of write for a lone caller, beside etcd's put if absent.</summary>
internal sealed class WriteLatencies(LoadedSystem dynamo, EtcdRegisters etcd, CancellationToken cancellation)
{
    public const string LastWriteBucket = "last-write";
    private const int WarmUps = 300;
    private const int Samples = 300;

    private static readonly RequestSettings WithTtl = new(Ttl: TimeSpan.FromHours(1));

    private byte[] Value => dynamo.Data.NextValue();

    public async Task RunAsync()
    {
        var client = dynamo.Dynamo;
        (string Name, Func<string, Task> Write)[] kinds =
        [
            ("etcd, put if absent", key => etcd.SwapAsync(key, revision: 0)),
            ("Put", key => client.PutAsync(key, Value, DynamoContext.None)),
            ("Put with a TTL", key => client.PutAsync(key, Value, DynamoContext.None, WithTtl)),
            ("Update of a counter", key => client.ApplyAsync(key, DynamoUpdate.Increment())),
            ("Conditional put", key => client.PutIfAbsentAsync(key, Value)),
            ("Last-write-wins put", key => client.PutAsync(new(key, LastWriteBucket), Value, DynamoContext.None)),
            ("Linearizable put", key => client.PutIfAbsentAsync(RegistersCommand.KeyOf(key), Value)),
        ];
        var latencies = Array.ConvertAll(kinds, _ => new List<double>());
        for (var sample = -WarmUps; sample < Samples; sample++)
        {
            foreach (var (i, kind) in kinds.Index())
            {
                var took = await TimeAsync(kind.Write, $"lone-{i}-{sample}");
                if (sample >= 0) latencies[i].Add(took.TotalMilliseconds);
            }
        }
        var medians = Array.ConvertAll(latencies, samples => Spread.Of(samples).Median);
        Console.WriteLine("| One write at a time | Median, ms | Ratio to etcd |");
        Console.WriteLine("|---|---|---|");
        foreach (var (kind, median) in kinds.Zip(medians))
            Console.WriteLine($"| {kind.Name} | {median:0.0} | {median / medians[0]:0.00} |");
    }

    // The pause lets the replicas that the last write did not wait for finish their syncs.
    private async Task<TimeSpan> TimeAsync(Func<string, Task> write, string key)
    {
        await Task.Delay(dynamo.Build.SyncDelayMs + 1, cancellation);
        var began = Stopwatch.GetTimestamp();
        await write(key);
        return Stopwatch.GetElapsedTime(began);
    }
}
