using System.Diagnostics;
using Dynamo.Bench.Product;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Large;

/// <summary>An operator's actions on a loaded cluster of the product.</summary>
internal sealed class ClusterControl(LoadedSystem system, CancellationToken cancellation) : IAsyncDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);

    private readonly DynamoAdmin _admin = DynamoAdmin.Open();

    private NodeAddress Contact => NodeAddress.Parse(system.Nodes.Addresses[0]);

    public Task<ClusterInfo> InfoAsync() => _admin.ClusterAsync(Contact, Timeout);

    public Task AdminAsync(params string[] words) =>
        ProductNodes.CommandAsync(system.Build.Path, ["admin", .. words, "--contact", $"{Contact}", "--timeout", "30s"]);

    public async Task<bool> AreTreesBuiltAsync()
    {
        var members = (await InfoAsync()).Members;
        return !(await Task.WhenAll(members.Select(node => _admin.ExchangeAsync(node, Timeout)))).Any(e => e.IsBuilding);
    }

    /// <summary>Turns a bucket's feed on, and waits until every node has indexed the bucket.</summary>
    public async Task AddFeedAsync(string bucket)
    {
        await _admin.SetFeedAsync(Contact, bucket, TimeSpan.FromHours(24), Timeout, cancellation);
        await UntilAsync(async () => (await _admin.FeedsAsync(Contact, Timeout, cancellation))
            .Any(feed => feed.Bucket == bucket && feed is { Indexing: [], Unreached: [] }));
    }

    /// <returns>The test for the end of the refill.</returns>
    public async Task<Func<Task<bool>>> WipeAsync(long keys)
    {
        await system.Nodes.RestartLastNodeAsync(ProductNodes.Empty);
        return async () => (await StatusAsync(^1)).Keys >= keys;
    }

    /// <returns>The test for the end of the transfers.</returns>
    public async Task<Func<Task<bool>>> JoinAsync()
    {
        await system.Nodes.AddNodeAsync();
        await _admin.JoinAsync(Contact, NodeAddress.Parse(system.Nodes.Addresses[^1]), Timeout);
        if (!await _admin.CommitAsync(Contact, await _admin.PlanAsync(Contact, Timeout), Timeout))
            throw new BenchException("the plan was not committed");
        return async () => (await _admin.RingAsync(Contact, Timeout)).IsSettled;
    }

    public Task<NodeStatus> StatusAsync(Index node) =>
        _admin.StatusAsync(NodeAddress.Parse(system.Nodes.Addresses[node]), Timeout);

    public async Task<long> CopiesAsync() =>
        (await Task.WhenAll(system.Nodes.Addresses.Select((_, node) => StatusAsync(node)))).Sum(status => status.Keys);

    /// <returns>The seconds until the condition held.</returns>
    public async Task<double> UntilAsync(Func<Task<bool>> condition)
    {
        var clock = Stopwatch.StartNew();
        while (!await condition())
        {
            if (clock.Elapsed > MaxWait) throw new BenchException($"not done after {MaxWait.TotalMinutes} minutes");
            await Task.Delay(TimeSpan.FromMilliseconds(500), cancellation);
        }
        return clock.Elapsed.TotalSeconds;
    }

    public ValueTask DisposeAsync() => _admin.DisposeAsync();
}
