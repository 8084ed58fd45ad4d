using System.Diagnostics;
using Dynamo.Bench.Compare;
using Dynamo.Bench.Product;
using Dynamo.Cli.Bench;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Large;

/// <summary>Measures the maintenance of a loaded cluster. Each step prints a line.</summary>
internal sealed class Maintenance(LoadedSystem system, DataSet data, CancellationToken cancellation)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);

    // In the order in which they run: a join changes the ring, and a delete the data.
    private static readonly (string Name, Func<Maintenance, Task<string>> Run)[] Steps =
    [
        ("list", m => m.ListAsync()),
        ("restart", m => m.RestartAsync()),
        ("new-n", m => m.ChangeNAsync()),
        ("backup", m => m.BackUpAsync()),
        ("refill", m => m.MoveAsync(m.WipeAsync, isBusy: false)),
        ("busy-refill", m => m.MoveAsync(m.WipeAsync, isBusy: true)),
        ("join", m => m.MoveAsync(m.JoinAsync, isBusy: false)),
        ("busy-join", m => m.MoveAsync(m.JoinAsync, isBusy: true)),
        ("delete", m => m.DeleteAsync()),
        ("expiry", m => m.ExpireAsync()),
    ];

    private DynamoAdmin _admin = null!;

    public static IEnumerable<string> Names => Steps.Select(step => step.Name);

    private NodeAddress Contact => NodeAddress.Parse(system.Nodes.Addresses[0]);

    public static string[] Parse(string? names) => names switch
    {
        null => [],
        "all" => [.. Names],
        _ => CompareCommand.List("--maintenance", names, name => Names.Contains(name) ? name
            : throw new UsageException($"--maintenance {name}: expected {string.Join(", ", Names)} or all")),
    };

    public async Task RunAsync(string[] names)
    {
        await system.ResumeAsync();
        await using var admin = _admin = DynamoAdmin.Open();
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
        return Markdown.Median(seconds, s => s);
    }

    private async Task<string> ChangeNAsync()
    {
        await PutSmallBucketAsync();
        var (clock, cpu) = (Stopwatch.StartNew(), system.Nodes.CpuOfNodes());
        await AdminAsync("bucket", "small", "--n", "2");
        await UntilAsync(async () => await CopiesAsync() <= (3L * data.Keys) + 2 && await AreTreesBuiltAsync());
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
            await AdminAsync(["backup", target.FullName, .. options]);
            return $"{clock.Elapsed.TotalSeconds:0.0} s ({(system.Nodes.CpuOfNodes() - cpu).TotalSeconds:0.0} s of the nodes' CPU)";
        }
    }

    private Task AdminAsync(params string[] words) =>
        ProductNodes.CommandAsync(system.Build.Path, ["admin", .. words, "--contact", $"{Contact}", "--timeout", "30s"]);

    private async Task<bool> AreTreesBuiltAsync()
    {
        var members = (await _admin.ClusterAsync(Contact, Timeout)).Members;
        return !(await Task.WhenAll(members.Select(node => _admin.ExchangeAsync(node, Timeout)))).Any(e => e.IsBuilding);
    }

    private async Task<string> RestartAsync()
    {
        var clock = Stopwatch.StartNew();
        await system.Nodes.RestartLastNodeAsync(ProductNodes.Restart);
        await UntilAsync(AreTreesBuiltAsync);
        return $"ready, with its hash trees, {clock.Elapsed.TotalSeconds:0.0} s after kill -9";
    }

    /// <param name="begin">Begins a move to the last node, and returns the test for its end.</param>
    private async Task<string> MoveAsync(Func<Task<Func<Task<bool>>>> begin, bool isBusy)
    {
        var moving = UntilAsync(await begin());
        var during = isBusy ? await system.RunUntilAsync(moving, system.UpdateAsync) : default;
        var (seconds, megabytes) = (await moving, (await StatusAsync(^1)).Bytes / 1e6);
        var line = $"{megabytes:N0} MB in {seconds:0} s, {megabytes / seconds:0.0} MB/s";
        await UntilAsync(async () => await CopiesAsync() <= 3L * (data.Keys + 1));
        if (!isBusy) return line;
        var after = await system.RunForAsync(TimeSpan.FromSeconds(20), system.UpdateAsync);
        return $"{line}; {during.PerSecond:N0} read-modify-writes/s meanwhile, {after.PerSecond:N0} afterwards";
    }

    private async Task<Func<Task<bool>>> WipeAsync()
    {
        await system.Nodes.RestartLastNodeAsync(ProductNodes.Empty);
        return async () => (await StatusAsync(^1)).Keys >= data.Keys;
    }

    private async Task<Func<Task<bool>>> JoinAsync()
    {
        await system.Nodes.AddNodeAsync();
        await _admin.JoinAsync(Contact, NodeAddress.Parse(system.Nodes.Addresses[^1]), Timeout);
        if (!await _admin.CommitAsync(Contact, await _admin.PlanAsync(Contact, Timeout), Timeout))
            throw new BenchException("the plan was not committed");
        return async () => (await _admin.RingAsync(Contact, Timeout)).IsSettled;
    }

    private async Task<string> DeleteAsync()
    {
        var (kept, before) = (data.Keys / 10, system.FolderBytes);
        var deletes = await system.ForEachAsync(
            kept, data.Keys, async key => await system.Dynamo.DeleteAsync(key, (await system.Dynamo.GetAsync(key)).Context));
        var seconds = await UntilAsync(async () => await CopiesAsync() <= 3L * (kept + 1));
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
            sizes.Add($"{(await StatusAsync(0)).Bytes / 1e6:0}/{system.FolderBytes / 1e6:0}");
        }
        return $"{puts.PerSecond:N0} puts/s that live 2 s; a node's data/folder in MB, every 15 s: {string.Join(' ', sizes)}";
    }

    private Task<NodeStatus> StatusAsync(Index node) =>
        _admin.StatusAsync(NodeAddress.Parse(system.Nodes.Addresses[node]), Timeout);

    private async Task<long> CopiesAsync() =>
        (await Task.WhenAll(system.Nodes.Addresses.Select((_, node) => StatusAsync(node)))).Sum(status => status.Keys);

    /// <returns>The seconds until the condition held.</returns>
    private async Task<double> UntilAsync(Func<Task<bool>> condition)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition())
        {
            if (clock.Elapsed > MaxWait) throw new BenchException($"not done after {MaxWait.TotalMinutes} minutes");
            await Task.Delay(TimeSpan.FromMilliseconds(500), cancellation);
        }
        return clock.Elapsed.TotalSeconds;
    }
}
