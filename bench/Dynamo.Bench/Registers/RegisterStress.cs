using System.Diagnostics;
using Dynamo.Bench.Large;
using Dynamo.Bench.Processes;
using Dynamo.Client;
using Dynamo.Client.Typed;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Registers;

/// <summary>A linearizable bucket under contention, and after the loss of a node. No request is retried.</summary>
internal sealed class RegisterStress(LoadedSystem system, CancellationToken cancellation)
{
    private const int Clients = 4, CallersPerClient = 8, IncrementsPerCaller = 100;

    // The lost node is the first primary of about a third of them.
    private const int ClaimsAfterLoss = 90;

    private static readonly TimeSpan DelayAfterLoss = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RejoinTime = TimeSpan.FromSeconds(5);

    public async Task IncrementAsync()
    {
        var options = new DynamoClientOptions { Contacts = [.. system.Nodes.Addresses.Select(NodeAddress.Parse)] };
        var clients = await Task.WhenAll(
            Enumerable.Range(0, Clients).Select(_ => DynamoClient.ConnectAsync(options, cancellation)));
        var clock = Stopwatch.StartNew();
        var callers = clients.SelectMany(client => Enumerable.Repeat(client, CallersPerClient));
        var failures = (await Task.WhenAll(callers.Select(CountFailedIncrementsAsync))).Sum();
        var seconds = clock.Elapsed.TotalSeconds;
        foreach (var client in clients) await client.DisposeAsync();

        const int Increments = Clients * CallersPerClient * IncrementsPerCaller;
        var sum = (await CountersOf(system.Dynamo).GetAsync("sum", cancellation: cancellation)).Value;
        Console.WriteLine(
            $"{Increments:N0} increments of one key: {failures} failed, the sum is {sum:N0}, {Increments / seconds:N0} a second");
    }

    public async Task LoseNodesAsync()
    {
        var (stopped, killed) = (system.Nodes.NodeIds[0], system.Nodes.NodeIds[1]);
        Signals.Pause(stopped);
        await ClaimAfterLossAsync("stopped");
        Signals.Resume(stopped);
        await Task.Delay(RejoinTime, cancellation);
        using var process = Process.GetProcessById(killed);
        process.Kill();
        await ClaimAfterLossAsync("killed");
    }

    private static DynamoBucket<int> CountersOf(DynamoClient client) =>
        client.Bucket(RegistersCommand.Bucket, DynamoCodec.Document<int>());

    private async Task<int> CountFailedIncrementsAsync(DynamoClient client)
    {
        var (counters, failures) = (CountersOf(client), 0);
        for (var i = 0; i < IncrementsPerCaller; i++)
        {
            try
            {
                await counters.UpdateAsync("sum", sum => sum + 1, cancellation: cancellation);
            }
            catch (DynamoException)
            {
                failures++;
            }
        }
        return failures;
    }

    private async Task ClaimAfterLossAsync(string fault)
    {
        await Task.Delay(DelayAfterLoss, cancellation);
        var clock = Stopwatch.StartNew();
        var keys = Enumerable.Range(0, ClaimsAfterLoss).Select(i => new DynamoKey($"{fault}-{i}", RegistersCommand.Bucket));
        var claims = await Task.WhenAll(keys.Select(key => system.Dynamo.TryPutIfAbsentAsync(key, system.Data.NextValue())));
        string[] errors = [.. claims.Select(claim => claim.Error?.Message).OfType<string>()];
        Console.WriteLine(
            $"{ClaimsAfterLoss} claims {DelayAfterLoss.TotalSeconds} s after a node was {fault}: {errors.Length} failed, "
            + $"and the last ended after {clock.ElapsedMilliseconds} ms. {errors.FirstOrDefault()}");
    }
}
