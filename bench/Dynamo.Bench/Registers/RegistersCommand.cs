using System.CommandLine;
using Dynamo.Bench.Large;
using Dynamo.Bench.Rivals;
using Dynamo.Client;

namespace Dynamo.Bench.Registers;

/// <summary>`linearizable`: a linearizable bucket on three durable nodes, beside etcd's transactions.</summary>
internal static class RegistersCommand
{
    public const string Bucket = "registers";

    public static DynamoKey KeyOf(string name) => new(name, Bucket);

    public static Command Create()
    {
        var rounds = BenchOptions.Number("--rounds", "Turns in each phase.", 5, 1, 100);
        var memory = BenchOptions.Number("--memory", "MiB per node.", 512, 128, 1 << 20);
        var keys = BenchOptions.Number("--keys", "Keys in each system.", 200_000, 1000, 1_000_000_000);
        var sync = BenchOptions.Number("--sync-ms", "Delay of each fsync, in both systems.", 0, 0, 100);
        var build = BenchOptions.OneBuild();
        var command = new Command("linearizable", "Measures a linearizable bucket beside etcd, which must be on the PATH.")
        {
            rounds, keys, memory, sync, build,
        };
        command.SetAction((parsed, cancellation) => RunAsync(
            Build.Parse(parsed.GetValue(build)!) with
            {
                MemoryMiB = parsed.GetValue(memory),
                SyncDelayMs = parsed.GetValue(sync),
            },
            new DataSet(parsed.GetValue(keys), ValueBytes: 100), parsed.GetValue(rounds), cancellation));
        return command;
    }

    private static async Task RunAsync(Build build, DataSet data, int rounds, CancellationToken cancellation)
    {
        await using var dynamo = await LoadedSystem.StartAsync("dynamo-durable", build, data, cancellation);
        await using var cluster = new ClusterControl(dynamo, cancellation);
        await cluster.AdminAsync("bucket", Bucket, "--linearizable", "on");
        await cluster.AdminAsync("bucket", WriteLatencies.LastWriteBucket, "--conflicts", "last-write-wins");
        await using (var members = await LoadedSystem.StartAsync(Etcd.Name, build, data, cancellation))
        {
            using var etcd = await EtcdRegisters.ConnectAsync(members);
            await new RegisterRates(new DynamoRegisters(dynamo), etcd, rounds, cancellation).RunAsync();
            await new WriteLatencies(dynamo, etcd, cancellation).RunAsync();
        }
        var stress = new RegisterStress(dynamo, cancellation);
        await stress.IncrementAsync();
        await stress.LoseNodesAsync();
    }
}
