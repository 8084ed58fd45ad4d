using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Repeatable updates on real processes.</summary>
[Collection(Crowd.Clusters)]
public sealed class WalletTests(ITestOutputHelper output)
{
    // Booked in each phase, so that a fault lasts until the callers have got past it.
    private const int DebitsPerPhase = 300;
    private const int BookingsBeforeRepetition = 10_000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Fact]
    public async Task Balances_and_ledgers_agree_after_a_kill_a_pause_and_a_partition()
    {
        using var cluster = new WiredCluster(
            3, "dynamo.ring.partitions = 16\ndynamo.bucket { n = 3, r = 2, w = 2 }",
            new Machine { HasSmallDisk = false, HasOwnClock = false });
        await cluster.StartAsync();
        var nodes = cluster.Nodes;
        var options = new DynamoClientOptions { Contacts = [.. nodes.Select(node => node.Address)] };
        await using var first = await Cli.ConnectAsync(options);
        await using var second = await Cli.ConnectAsync(options);
        await using var admin = DynamoAdmin.Open();
        foreach (var bucket in new[] { WalletUsers.Bucket, LedgerUsers.Bucket })
            await Waiting.UntilAsync(() => TrySwitchAsync(bucket), Limit, "the linearizable bucket");
        var users = new WalletUsers([first, second], Task.Delay);
        await users.FundAsync();
        var ledgers = new LedgerUsers(new(), wallets: 3, Limit);
        using var over = new CancellationTokenSource();
        await using var doomed = await Cli.ConnectAsync(options);
        var calls = Task.WhenAll([users.RunAsync(), .. new[] { first, second, doomed }.Select(BookAsync)]);

        await AwaitDebitsAsync();
        nodes[0].Kill();
        await doomed.DisposeAsync();
        await AwaitDebitsAsync();
        await nodes[0].StartAsync();
        await AwaitDebitsAsync();
        Cli.Signal(nodes[1].ProcessId, "STOP");
        await AwaitDebitsAsync();
        Cli.Signal(nodes[1].ProcessId, "CONT");
        await AwaitDebitsAsync();
        Lane[] lanes = [.. cluster.From(nodes[2]), .. cluster.To(nodes[2])];
        foreach (var lane in lanes) lane.Cut();
        await AwaitDebitsAsync();
        foreach (var lane in lanes) lane.Heal();
        await AwaitDebitsAsync();
        while (ledgers.Booked < BookingsBeforeRepetition + DebitsPerPhase) await AwaitDebitsAsync();
        users.Stop();
        await over.CancelAsync();
        await calls.WaitAsync(Limit);

        output.WriteLine($"{users.Booked} booked, of which {users.Recognised} by a put without a response");
        Assert.Empty(await users.CheckAsync());
        Assert.Empty(await ledgers.CheckAsync(first));

        Task BookAsync(DynamoClient instance) =>
            ledgers.RunAsync(instance, async () => await Task.Yield(), () => over.IsCancellationRequested);

        async Task<bool> TrySwitchAsync(string bucket) => await Record.ExceptionAsync(
            () => admin.SetLinearizableAsync(nodes[0].Address, bucket, isLinearizable: true, Limit)) is null;

        Task AwaitDebitsAsync()
        {
            var (debits, bookings) = (users.Booked + DebitsPerPhase, ledgers.Booked + DebitsPerPhase);
            return Waiting.UntilAsync(() => Task.FromResult(users.Booked >= debits && ledgers.Booked >= bookings), Limit, "further debits");
        }
    }
}
