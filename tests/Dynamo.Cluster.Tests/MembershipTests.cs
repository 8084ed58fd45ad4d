using System.Text;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Sessions;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

/// <summary>An operator changes a cluster's members under load: a node joins, one that was killed is replaced, one leaves.</summary>
[Collection(Crowd.Clusters)]
public sealed class MembershipTests : IDisposable
{
    private const int Keys = 300;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    public async Task Transfers_waits_for_a_plan_that_another_command_has_committed()
    {
        var port = Cli.FreePorts(2);
        await DoneAsync("up", "--nodes", "1", "--detach", "--port", $"{port}", "--set", "dynamo.ring.partitions=8");
        await using (var dynamo = await Cli.ConnectAsync($"127.0.0.1:{port}"))
        {
            for (var i = 0; i < 200; i++) await dynamo.PutAsync($"key:{i}", new byte[20_000], DynamoContext.None);
        }
        await DoneAsync("up", "--add", "1");
        await DoneAsync("admin", "join", $"127.0.0.1:{port + 1}");
        await DoneAsync("admin", "rate", "64KiB");
        await DoneAsync("admin", "commit");

        var wait = DoneAsync("admin", "transfers", "--wait", "--json");
        AssertRefused(await _dynamo.RunAsync("admin", "commit", "--wait"), 2, "'dynamo admin transfers --wait'");
        AssertRefused(await _dynamo.RunAsync("admin", "transfers", "--wait", "--watch"), 2, "cannot be combined");
        Assert.False(wait.IsCompleted);
        await DoneAsync("admin", "rate", "64MiB");

        Assert.Contains("\"epoch\":2,\"settled\":true", await wait, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nodes_join_are_replaced_and_leave_and_nothing_acknowledged_is_lost()
    {
        var port = Cli.FreePorts(5);
        // A busy disk may hold up a commit for longer than the usual three seconds; these tests are not about time.
        // With fewer partitions than usual, fewer are moved.
        await DoneAsync("up", "--nodes", "3", "--detach", "--port", port.ToString(), "--set", "dynamo.request.timeout=30s", "--set", "dynamo.ring.partitions=32");
        await using var dynamo = await Cli.ConnectAsync(Addresses(port));
        for (var i = 0; i < Keys; i++) await dynamo.PutAsync($"key:{i}", Value(i), DynamoContext.None);
        using var load = new Load(dynamo);

        Assert.Contains($"dynamo admin join 127.0.0.1:{port + 3}", await DoneAsync("up", "--add", "1"));
        await DoneAsync("admin", "join", $"127.0.0.1:{port + 3}");
        var plan = await PlanAsync();
        Assert.Equal(24, plan.GetProperty("moves").GetInt32());
        Assert.Equal(24, plan.GetProperty("owners").EnumerateArray().Count(p => p.GetProperty("afterwards").EnumerateArray().Any(n => n.GetString() == "n4")));
        Assert.InRange(plan.GetProperty("bytes").GetInt64(), 1, (long)(1.1 * plan.GetProperty("leastBytes").GetInt64()));
        AssertRefused(await _dynamo.RunAsync("admin", "commit", "0123456789abcdef"), 2, "not 0123456789abcdef");
        await DoneAsync("admin", "commit", plan.GetProperty("plan").GetString()!, "--wait");
        await load.GoesOnAsync();
        Assert.All(await NodesAsync(), n => Assert.Equal(24, n.GetProperty("partitions").GetInt32()));
        AssertRefused(await _dynamo.RunAsync("admin", "plan"), 2, "nothing is staged");

        Cli.Kill(_dynamo.Processes()[1]);
        await DoneAsync("up", "--add", "1");
        await UntilAsync(async () => (await NodesAsync()).Any(n => n.GetProperty("node").GetString() == "n2" && n.GetProperty("unseenBy").GetArrayLength() == 4));
        Assert.Contains(" down ", await DoneAsync("admin", "status", "n2"));
        await DoneAsync("admin", "leave", "n2");
        AssertRefused(await _dynamo.RunAsync("admin", "commit"), 3, "node n2 does not answer");
        // Two changes in one plan.
        await DoneAsync("admin", "replace", "n2", $"127.0.0.1:{port + 4}");
        await DoneAsync("admin", "leave", "n1");
        await DoneAsync("admin", "commit", "--wait");
        await load.GoesOnAsync();
        AssertRefused(await _dynamo.RunAsync("admin", "status", "n2"), 2, "node 'n2' was removed");
        Assert.All((await NodesAsync()).Where(n => n.GetProperty("status").GetString() == "up"), n => Assert.Equal(32, n.GetProperty("partitions").GetInt32()));

        await load.StopAsync();
        for (var i = 0; i < Keys; i++) Assert.Equal(Value(i), Assert.Single((await dynamo.GetAsync($"key:{i}")).Values).ToArray());
        await UntilAsync(async () => (await _dynamo.RunAsync("admin", "verify")).Status == 0);
    }

    [Fact]
    public async Task Five_nodes_are_restarted_one_after_the_other_and_no_request_fails()
    {
        var port = Cli.FreePorts(5);
        // A busy disk may hold up a commit for longer than the usual three seconds; these tests are not about time.
        await DoneAsync("up", "--nodes", "5", "--detach", "--port", port.ToString(), "--set", "dynamo.request.timeout=30s");
        // A put is not sent again (ResendsPuts): a drained node has none that its end could lose.
        await using var dynamo = await DynamoClient.ConnectAsync(new DynamoClientOptions { Contacts = [.. Addresses(port, 5).Select(NodeAddress.Parse)], Timeout = Limit });
        using var load = new Load(dynamo);
        foreach (var (node, process) in new[] { "n1", "n2", "n3", "n4", "n5" }.Zip(_dynamo.Processes()))
        {
            // SIGTERM drains a node too; the command shows it, and waits for as long as it takes.
            if (node == "n1")
            {
                await DoneAsync("admin", "drain", node);
                Assert.Contains("up, drained", await DoneAsync("admin", "status", node));
            }
            Cli.Signal(process, "TERM");
            // Until it has ended there is nothing to start.
            await UntilAsync(async () => (await _dynamo.RunAsync("up", "--detach")).Status == 0);
            Assert.DoesNotContain("drained", await DoneAsync("admin", "status", node));
            await load.GoesOnAsync();
            // Akka.NET's own handler of the signal would end the node before it is drained.
            Assert.DoesNotContain("termination hook", await File.ReadAllTextAsync(Path.Combine(_dynamo.Folder, ".dynamo", $"{node}.log")));
        }
        await load.StopAsync();
    }

    [Fact]
    public async Task A_paused_node_stops_no_requests_and_comes_back_by_itself()
    {
        var port = Cli.FreePorts(3);
        // A busy disk may hold up a commit for longer than the usual three seconds; these tests are not about time.
        await DoneAsync("up", "--nodes", "3", "--detach", "--port", port.ToString(), "--set", "dynamo.request.timeout=30s");
        await using var dynamo = await Cli.ConnectAsync(Addresses(port));
        using var load = new Load(dynamo);
        await load.GoesOnAsync();
        var process = _dynamo.Processes()[1];
        Cli.Signal(process, "STOP");
        try
        {
            await UntilAsync(async () => (await NodesAsync()).Single(n => n.GetProperty("node").GetString() == "n2").GetProperty("unseenBy").GetArrayLength() == 2);
            await load.GoesOnAsync();
        }
        finally
        {
            Cli.Signal(process, "CONT");
        }
        await UntilAsync(async () => (await NodesAsync()).All(n => n.GetProperty("seen").GetString() == "by all"));
        await load.StopAsync();
        await UntilAsync(async () => (await _dynamo.RunAsync("admin", "verify")).Status == 0);
    }

    private static IEnumerable<string> Addresses(int port, int nodes = 3) => Enumerable.Range(port, nodes).Select(p => $"127.0.0.1:{p}");

    private static byte[] Value(int i) => Encoding.UTF8.GetBytes($"value {i}");

    private static void AssertRefused(Outcome outcome, int status, string said)
    {
        Assert.Contains(said, outcome.Errors);
        Assert.Equal(status, outcome.Status);
    }

    private static Task UntilAsync(Func<Task<bool>> holds) => Waiting.UntilAsync(holds, Limit);

    private async Task<JsonElement> PlanAsync() => JsonDocument.Parse(await DoneAsync("admin", "plan", "--json")).RootElement;

    /// <summary>Nodes that are down are waited for, so the timeout is short; when live nodes are as late, they are asked again.</summary>
    private async Task<JsonElement[]> NodesAsync()
    {
        var status = "";
        await UntilAsync(async () =>
        {
            var outcome = await _dynamo.RunAsync("admin", "status", "--json", "--timeout", "1s");
            status = outcome.Output;
            return outcome.Status == 0;
        });
        return [.. JsonDocument.Parse(status).RootElement.GetProperty("nodes").EnumerateArray()];
    }

    private async Task<string> DoneAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"dynamo {string.Join(' ', arguments)}: {outcome.Status}, {outcome.Errors}");
        return outcome.Output;
    }

    /// <summary>Writes one key after the other and reads what it has written, in a session; remembers what fails.</summary>
    private sealed class Load : IDisposable
    {
        // As fast as it can, it would take the processors from the nodes that join and from the tests beside this one.
        private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);
        private readonly CancellationTokenSource _over = new();
        private readonly Task _running;

        public Load(DynamoClient dynamo) => _running = RunAsync(dynamo);

        private int _done;
        private string? _failure;

        /// <summary>Some more requests are answered, and none has failed so far.</summary>
        public Task GoesOnAsync()
        {
            var enough = Volatile.Read(ref _done) + 20;
            return UntilAsync(() =>
            {
                Assert.Null(Volatile.Read(ref _failure));
                return Task.FromResult(Volatile.Read(ref _done) >= enough);
            });
        }

        public async Task StopAsync()
        {
            await _over.CancelAsync();
            await _running;
            Assert.Null(_failure);
        }

        public void Dispose() => _over.Dispose();

        private async Task RunAsync(DynamoClient dynamo)
        {
            var session = dynamo.Session();
            for (var i = 0; !_over.IsCancellationRequested; i++)
            {
                try
                {
                    var key = $"load:{i % 100}";
                    await session.PutAsync(key, Value(i));
                    var seen = await session.GetAsync(key);
                    if (!seen.Values.Any(v => v.Span.SequenceEqual(Value(i)))) Volatile.Write(ref _failure, $"{key} does not show the session's own put {i}");
                    Interlocked.Increment(ref _done);
                }
                catch (DynamoException e)
                {
                    Volatile.Write(ref _failure, e.Message);
                }
                await Task.Delay(Interval);
            }
        }
    }
}
