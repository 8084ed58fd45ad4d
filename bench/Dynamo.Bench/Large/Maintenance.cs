using System.Diagnostics;
using Dynamo.Bench.Product;
using Dynamo.Cli.Bench;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Bench.Large;

/// <summary>Measures the maintenance of a loaded cluster. Each step prints a line.</summary>
internal sealed class Maintenance(LoadedSystem system, DataSet data, CancellationToken cancellation)
{
    // In the order in which they run: a join changes the ring, and a delete the data.
    private static readonly (string Name, Func<Maintenance, Task<string>> Run)[] Steps =
    [
        ("list", m => m.ListAsync()),
        ("restart", m => m.RestartAsync()),
        ("new-n", m => m.ChangeNAsync()),
        ("backup", m => m.BackUpAsync()),
        ("refill", m => m.MoveAsync(m.WipeAsync, isBusy: false)),
        ("busy-refill", m => m.MoveAsync(m.WipeAsync, isBusy: true)),
        ("join", m => m.MoveAsync(m._cluster.JoinAsync, isBusy: false)),
        ("busy-join", m => m.MoveAsync(m._cluster.JoinAsync, isBusy: true)),
        ("delete", m => m.DeleteAsync()),
        ("expiry", m => m.ExpireAsync()),
    ];

    private ClusterControl _cluster = null!;

    public static IEnumerable<string> Names => Steps.Select(step => step.Name);

    public static string[] Parse(string? names, bool isOneNode) => names switch
    {
        null => [],
        not "restart" when isOneNode => throw new UsageException($"--maintenance {names}: --one-node allows only restart"),
        "all" => [.. Names],
        _ => BenchOptions.List("--maintenance", names, name => Names.Contains(name) ? name
            : throw new UsageException($"--maintenance {name}: expected {string.Join(", ", Names)} or all")),
    };

    public async Task RunAsync(string[] names)
    {
        await system.ResumeAsync();
        await using var cluster = _cluster = new ClusterControl(system, cancellation);
        foreach (var (name, run) in Steps.Where(step => names.Contains(step.Name)))
            Console.WriteLine($"{system.Nodes.Name}, {name}: {await run(this)}");
    }

    private async Task<string> ListAsync()
    {
        await PutSmallBucketAsync();
        return $"{await TimePageAsync("small", 1):0.000} s for a bucket with one key; "
            + $"{await TimePageAsync("default", 1000):0.000} s for a page of 1,000 keys";
    }

    private Task<PutResult> PutSmallBucketAsync() =>
        system.Dynamo.PutAsync(new DynamoKey("only", "small"), BenchValue.Next(1), DynamoContext.None);

    private async Task<double> TimePageAsync(string bucket, int expected)
    {
        var seconds = new List<double>();
        while (seconds.Count < 9)
        {
            var clock = Stopwatch.StartNew();
            if (await system.Dynamo.ListAsync(bucket).Take(1000).CountAsync(cancellation) != expected)
                throw new BenchException($"the listing of {bucket} is wrong");
            seconds.Add(clock.Elapsed.TotalSeconds);
        }
        return Spread.Of(seconds).Median;
    }

    private async Task<string> ChangeNAsync()
    {
        await PutSmallBucketAsync();
        var (clock, cpu) = (Stopwatch.StartNew(), system.Nodes.CpuOfNodes());
        await _cluster.AdminAsync("bucket", "small", "--n", "2");
        await _cluster.UntilAsync(async () =>
            await _cluster.CopiesAsync() <= (3L * data.Keys) + 2 && await _cluster.AreTreesBuiltAsync());
        return $"{clock.Elapsed.TotalSeconds:0.0} s and {(system.Nodes.CpuOfNodes() - cpu).TotalSeconds:0.0} s of the nodes' "
            + "CPU from 3 to 2 for a bucket with one key, until its third copy is gone and all hash trees are ready";
    }

    private async Task<string> BackUpAsync()
    {
        var target = Directory.CreateTempSubdirectory("dynamo-bench-backup-");
        try
        {
            return $"first {await TimeAsync()}; without changes {await TimeAsync()}; "
                + $"with --trust-parts {await TimeAsync("--trust-parts")}";
        }
        finally
        {
            target.Delete(recursive: true);
        }

        async Task<string> TimeAsync(params string[] options)
        {
            var (clock, cpu) = (Stopwatch.StartNew(), system.Nodes.CpuOfNodes());
            await _cluster.AdminAsync(["backup", target.FullName, .. options]);
            return $"{clock.Elapsed.TotalSeconds:0.0} s ({(system.Nodes.CpuOfNodes() - cpu).TotalSeconds:0.0} s of the nodes' CPU)";
        }
    }

    private async Task<string> RestartAsync()
    {
        var clock = Stopwatch.StartNew();
        await system.Nodes.RestartLastNodeAsync(ProductNodes.Restart);
        await _cluster.UntilAsync(_cluster.AreTreesBuiltAsync);
        return $"ready, with its hash trees, {clock.Elapsed.TotalSeconds:0.0} s after kill -9";
    }

    /// <param name="begin">Begins a move to the last node, and returns the test for its end.</param>
    private async Task<string> MoveAsync(Func<Task<Func<Task<bool>>>> begin, bool isBusy)
    {
        var moving = _cluster.UntilAsync(await begin());
        var during = isBusy ? await system.RunUntilAsync(moving, system.UpdateAsync) : default;
        var (seconds, megabytes) = (await moving, (await _cluster.StatusAsync(^1)).Bytes / 1e6);
        var line = $"{megabytes:N0} MB in {seconds:0} s, {megabytes / seconds:0.0} MB/s";
        await _cluster.UntilAsync(async () => await _cluster.CopiesAsync() <= 3L * (data.Keys + 1));
        if (!isBusy) return line;
        var after = await system.RunForAsync(TimeSpan.FromSeconds(20), system.UpdateAsync);
        return $"{line}; {during.PerSecond:N0} read-modify-writes/s meanwhile, {after.PerSecond:N0} afterwards";
    }

    private Task<Func<Task<bool>>> WipeAsync() => _cluster.WipeAsync(data.Keys);

    private async Task<string> DeleteAsync()
    {
        var (kept, before) = (data.Keys / 10, system.FolderBytes);
        var deletes = await system.ForEachAsync(
            kept, data.Keys, async key => await system.Dynamo.DeleteAsync(key, (await system.Dynamo.GetAsync(key)).Context));
        var seconds = await _cluster.UntilAsync(async () => await _cluster.CopiesAsync() <= 3L * (kept + 1));
        return $"90% of the keys at {deletes.PerSecond:N0}/s; all tombstones reaped {seconds:0} s later; "
            + $"a node's folder shrank from {before / 1e6:N0} to {system.FolderBytes / 1e6:N0} MB";
    }

    private async Task<string> ExpireAsync()
    {
        var brief = new RequestSettings { Ttl = TimeSpan.FromSeconds(2) };
        var (sizes, puts) = (new List<string>(), default(Throughput));
        while (sizes.Count < 8)
        {
            puts += await system.RunForAsync(TimeSpan.FromSeconds(15), _ =>
                system.Dynamo.PutAsync($"{Random.Shared.NextInt64():x}", BenchValue.Next(data.ValueBytes), DynamoContext.None, brief));
            sizes.Add($"{(await _cluster.StatusAsync(0)).Bytes / 1e6:0}/{system.FolderBytes / 1e6:0}");
        }
        return $"{puts.PerSecond:N0} puts/s that live 2 s; a node's data/folder in MB, every 15 s: {string.Join(' ', sizes)}";
    }
}
