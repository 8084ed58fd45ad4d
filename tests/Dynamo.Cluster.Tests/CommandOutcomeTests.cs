using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Dynamo.Client.Admin;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Tests.Support;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>Runs the <see cref="CommandTable"/> in three nodes with a fault, beside a spare node and a linked site.</summary>
[Collection(Crowd.Clusters)]
public sealed class CommandOutcomeTests(ITestOutputHelper output) : IDisposable
{
    private const string Settings = """
        dynamo { bucket { n = 3, r = 2, w = 2 }, ring.partitions = 16 }
        dynamo.cluster.secret = "shared by the two sites of this test"
        """;

    private const string RequestTimeout = "10s";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private static readonly string[] SetUp =
    [
        "admin bucket shop --feed 1h", """put ada '{"city":"Oslo"}' --bucket shop""", "admin index shop city --path city",
        "find city Oslo --bucket shop --catch-up", "put line text --bucket logs", "put doomed value",
        "put twins one --blind", "put twins two --blind", "put cart pear --sort 1", "set add colours red blue", "flag on lit",
        "admin backup backups",
    ];

    private readonly Cli _dynamo = new();
    private readonly DynamoAdmin _admin = DynamoAdmin.Open();
    private readonly WiredCluster _east = new(3, $"{Settings}\ndynamo.cluster.name = east", Machine.Plain);
    private readonly WiredCluster _west = new(2, $"{Settings}\ndynamo.cluster.name = west", Machine.Plain);
    private readonly Dictionary<string, string> _placeholders = new() { ["{backups}"] = "backups" };

    private WiredNode Healthy => _east.Nodes[0];

    private WiredNode Faulty => _east.Nodes[2];

    public void Dispose()
    {
        _dynamo.Dispose();
        _east.Dispose();
        _west.Dispose();
    }

    [Fact]
    public async Task With_a_node_down_each_command_ends_as_the_table_says()
    {
        await StartAsync();
        Faulty.Kill();
        await UntilUnreachableAsync(Healthy, count: 1);

        await RunTableAsync(Healthy, row => row.NodeDown);
    }

    [Fact]
    public async Task With_a_contact_that_is_cut_off_each_command_ends_as_the_table_says()
    {
        await StartAsync();
        foreach (var lane in _east.From(Faulty).Concat(_east.To(Faulty))) lane.Cut();
        await UntilUnreachableAsync(Faulty, count: _east.Nodes.Count - 1);
        await UntilUnreachableAsync(Healthy, count: 1);

        await RunTableAsync(Faulty, row => row.CutOff);
    }

    [Fact]
    public async Task A_wait_for_transfers_fails_while_a_handoff_needs_a_dead_node_and_else_outlasts_the_leave()
    {
        await StartEastAsync();
        await DoneAsync("put kept value");
        await DoneAsync("admin leave n3");
        await DoneAsync("admin commit --yes");
        await Waiting.UntilAsync(async () => await _admin.RingAsync(Healthy.Address, Limit) is { Epoch: > 1, IsSettled: true }, Limit);
        _east.Nodes[1].Kill();

        var stuck = await RunAsync("admin transfers --wait", Healthy);
        await _east.Nodes[1].StartAsync();
        await UntilUnreachableAsync(Healthy, count: 0);
        var report = await DoneAsync("admin transfers --wait --json");

        Assert.Equal((3, true), (stuck.Status, stuck.Errors.Contains("that are down: start n2", StringComparison.Ordinal)));
        Assert.Empty(JsonNode.Parse(report)!["transfers"]!.AsArray());
        Assert.Contains("gone: n3 (left)", await DoneAsync("admin status"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_commit_that_waits_ends_after_the_leave()
    {
        await StartEastAsync();
        await DoneAsync("put kept value");
        await DoneAsync("admin leave n3");

        await DoneAsync("admin commit --wait --yes");

        var cluster = await _admin.ClusterAsync(Healthy.Address, Limit);
        Assert.Equal(["n1", "n2"], cluster.Present.Select(member => member.Id.Name));
    }

    [Fact]
    public async Task A_commit_that_may_lose_writes_needs_consent()
    {
        await StartEastAsync();
        await DoneAsync("admin bucket logs --w 1");
        Faulty.Kill();
        await UntilUnreachableAsync(Healthy, count: 1);
        await DoneAsync("admin force-remove n3");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        var refused = await RunAsync("admin commit", Healthy);
        using var response = await http.PostAsync($"http://127.0.0.1:{Healthy.HttpPort}/admin/commit", content: null);

        const string loss = "acknowledged writes may be lost in the buckets logs";
        Assert.Equal((2, true), (refused.Status, refused.Errors.Contains(loss, StringComparison.Ordinal)));
        Assert.Equal(409, (int)response.StatusCode);
        Assert.Contains(loss, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.StartsWith("committed", await DoneAsync("admin commit --yes"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revocation_over_http_fails_while_a_node_is_not_reached()
    {
        await StartEastAsync();
        await DoneAsync("admin grant token:reports read --bucket shop");
        Faulty.Kill();
        await UntilUnreachableAsync(Healthy, count: 1);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var response = await http.PostAsJsonAsync(
            $"http://127.0.0.1:{Healthy.HttpPort}/admin/revoke", new { credential = "token:reports", bucket = "shop" });

        Assert.Equal(503, (int)response.StatusCode);
        Assert.Contains("not reached: n3", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private async Task StartEastAsync()
    {
        await _east.StartAsync();
        await Waiting.UntilAsync(() => Settling.IsWholeAsync(_east, _admin), Limit);
    }

    private async Task StartAsync()
    {
        _placeholders["{spare}"] = $"{_east.Add().Address}";
        _placeholders["{west}"] = $"{_west.Nodes[0].Address}";
        await Task.WhenAll(StartEastAsync(), _west.StartAsync());
        await Waiting.UntilAsync(() => Settling.IsWholeAsync(_west, _admin), Limit);
        await DoneAsync("admin link {west}");
        var setUp = await _dynamo.RunOnAsync(SetUp, "shell", "--contact", $"{Healthy.Address}", "--timeout", "1m");
        Assert.True(setUp.Status == 0, setUp.Errors);
        await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "rows.csv"), "id,name\nimported,Ada\n");
    }

    private Task UntilUnreachableAsync(WiredNode observer, int count) => Waiting.UntilAsync(
        async () => (await _admin.StatusAsync(observer.Address, Limit)).Unreachable.Count == count, Limit);

    private async Task RunTableAsync(WiredNode contact, Func<CommandRow, CommandEnding> endingOf)
    {
        List<string> wrong = [];
        foreach (var row in CommandTable.Rows)
        {
            var outcome = await RunAsync(row.Line, contact);
            var isRight = (endingOf(row), outcome.Status) switch
            {
                (CommandEnding.Fails or CommandEnding.DoneOrFails, 3) => outcome.Errors + outcome.Output != "",
                (CommandEnding.Refused, 2) => outcome.Errors != "",
                (CommandEnding.Done or CommandEnding.DoneOrFails, 0) => await IsProvedAsync(row),
                (CommandEnding.NotReached, 0) => outcome.Errors.Contains("not reached: n", StringComparison.Ordinal),
                _ => false,
            };
            if (!isRight) wrong.Add($"{row.Line}: expected {endingOf(row)}, and got {outcome}");
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    // The proof's own client may pick the faulty node, so it is repeated until the cluster has served it.
    private async Task<bool> IsProvedAsync(CommandRow row)
    {
        if (row.Proof is not var (line, pattern)) return true;
        Outcome? shown = null;
        await Waiting.UntilAsync(async () => (shown = await RunAsync(line, Healthy)).Status != 3, Limit, line);
        return shown is { Status: 0 } && Regex.IsMatch(shown.Output.Trim(), pattern, RegexOptions.None, Limit);
    }

    private async Task<string> DoneAsync(string line)
    {
        var outcome = await RunAsync(line, Healthy);
        Assert.True(outcome.Status == 0, $"{line}: {outcome}");
        return outcome.Output;
    }

    private async Task<Outcome> RunAsync(string line, WiredNode contact)
    {
        var words = line.Split(' ').Select(word => _placeholders.GetValueOrDefault(word, word));
        string[] arguments = [.. words, "--contact", $"{contact.Address}", "--timeout", RequestTimeout];
        var outcome = await (arguments is ["resolve", ..] ? _dynamo.RunOnAsync(["1"], arguments) : _dynamo.RunAsync(arguments));
        output.WriteLine($"{line}: exit {outcome.Status} {outcome.Errors.Trim()}");
        return outcome;
    }
}
