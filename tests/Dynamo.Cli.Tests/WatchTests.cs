using Dynamo.Cli.Commands.Admin;
using Dynamo.Cli.Feed;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;
using Dynamo.Host;
using Dynamo.Remoting;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

public sealed class WatchTests : IDisposable
{
    private static readonly DynamoWatch Shop = new("my shop") { UntilCaughtUp = true };
    private readonly TempFolder _folder = new();

    private string Path => _folder.At("cursor");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_cursor_is_saved_only_after_the_command_of_a_page_has_succeeded()
    {
        // More than a pipe holds, and the command reads none of it.
        var lines = Enumerable.Repeat(new string('x', 1000), 1000);
        Assert.Contains("exited with 7", (await Assert.ThrowsAsync<FailedException>(() => FollowAsync("exit 7"))).Message);
        Assert.Null(CursorFile.Open(Path).Cursor);

        await FollowAsync("exit 0");
        Assert.Equal("next", CursorFile.Open(Path).Cursor);

        Task FollowAsync(string command) => new FeedFollower(
            _ => AsyncEnumerable.Repeat(new FeedPage([], "next", IsCaughtUp: true), 1),
            _ => new PageCommand(command).RunAsync(lines, default), Assert.Fail, CursorFile.Open(Path)).RunAsync(Shop, default);
    }

    [LinuxFact]
    public async Task The_command_of_a_page_inherits_none_of_the_program_s_settings()
    {
        // Field 41 is the scheduling policy. A shell that SIGPIPE ends has the status 141.
        var report = new PageCommand($"(umask; cut -d' ' -f41 /proc/self/stat; sh -c 'kill -PIPE $$'; echo $?) > '{Path}'");
        await report.RunAsync([], default);
        var before = await File.ReadAllLinesAsync(Path);

        FileRights.DenyOthers();
        BatchScheduling.Enable();
        await report.RunAsync([], default);

        Assert.Equal([before[0], before[1], "141"], await File.ReadAllLinesAsync(Path));
    }

    [LinuxFact]
    public async Task Every_process_of_a_stopped_command_may_clean_up()
    {
        using var stop = new CancellationTokenSource();
        var inner = $"trap 'echo clean > {Path}; exit' TERM; mkfifo {Path}.fifo; touch {Path}; read line <> {Path}.fifo";
        var running = new PageCommand($"sh -c \"{inner}\"; exit 1").RunAsync([], stop.Token);
        Assert.True(SpinWait.SpinUntil(() => File.Exists(Path), TimeSpan.FromMinutes(1)));

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        Assert.Equal("clean\n", await File.ReadAllTextAsync(Path));
    }

    [LinuxFact]
    public async Task The_command_of_a_page_gets_its_lines_as_data()
    {
        await new PageCommand($"cat > '{Path}'").RunAsync(["live\t東京", "$(exit 1)"], default);

        Assert.Equal("live\t東京\n$(exit 1)\n"u8.ToArray(), await File.ReadAllBytesAsync(Path));
    }

    [Fact]
    public async Task A_cursor_file_resumes_the_feed_and_each_error_names_its_remedy()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var (node, timeout) = (cluster.Nodes[0], TimeSpan.FromSeconds(30));
        var (client, admin) = (cluster.ClientAt(node), DynamoAdmin.In(cluster.SystemOf(node)));
        Assert.EndsWith(
            "'dynamo admin bucket \"my shop\" --feed 24h'", (await Assert.ThrowsAsync<UsageException>(RunAsync)).Message);

        await admin.SetFeedAsync(cluster.AddressOf(node), Shop.Bucket, TimeSpan.FromDays(1), timeout);
        var put = await client.PutAsync(new("a", Shop.Bucket), "apple"u8.ToArray(), DynamoContext.None);
        await client.PutAsync(new("b", Shop.Bucket), "pear"u8.ToArray(), DynamoContext.None);
        Assert.Equal(["live\ta\t\tapple", "live\tb\t\tpear"], await RunAsync());
        await client.DeleteAsync(new("a", Shop.Bucket), put.Context);
        Assert.Equal(["gone\ta\t"], await RunAsync());

        await admin.SetFeedAsync(cluster.AddressOf(node), Shop.Bucket, TimeSpan.FromHours(1), timeout);
        var expired = await Assert.ThrowsAsync<FailedException>(RunAsync);
        Assert.IsType<DynamoCursorExpiredException>(expired.InnerException);
        Assert.Contains($"delete {Path}", expired.Message);

        await File.WriteAllTextAsync(Path, "damaged");
        Assert.StartsWith($"{Path}: ", (await Assert.ThrowsAsync<UsageException>(RunAsync)).Message);
        Assert.Equal("damaged", await File.ReadAllTextAsync(Path));

        async Task<IEnumerable<string>> RunAsync()
        {
            var lines = new List<string>();
            await new FeedFollower(watch => client.WatchAsync(watch), PrintAsync, Assert.Fail, CursorFile.Open(Path))
                .RunAsync(Shop, default).WaitAsync(timeout);
            return lines.Order(StringComparer.Ordinal);

            Task PrintAsync(FeedPage page)
            {
                lines.AddRange(FeedText.Lines(page));
                return Task.CompletedTask;
            }
        }
    }

    [Fact]
    public async Task An_outage_gives_one_line_and_resumes_at_the_last_cursor()
    {
        var (starts, warnings) = (new List<string>(), new List<string>());
        await new FeedFollower(Open, _ => Task.CompletedTask, warnings.Add, null).RunAsync(Shop, default);
        Assert.Equal(["beginning", "c1", "c1", "c3"], starts);
        Assert.Equal(["no majority; retrying", "no majority; retrying"], warnings);

        async IAsyncEnumerable<FeedPage> Open(DynamoWatch watch)
        {
            await Task.Yield();
            starts.Add(watch.From);
            if (starts.Count == 2) throw new DynamoUnavailableException("down");
            yield return new FeedPage([], $"c{starts.Count}", IsCaughtUp: true);
            if (starts.Count < 4) throw new DynamoQuorumException("no majority", 2, 1);
        }
    }

    [Fact]
    public async Task The_cursor_of_a_page_that_was_not_printed_is_not_saved()
    {
        FeedPage[] pages = [new([], "c1", false), new([], "c2", true)];
        var follower = new FeedFollower(
            _ => pages.ToAsyncEnumerable(), page => page.IsCaughtUp ? throw new IOException() : Task.CompletedTask,
            Assert.Fail, CursorFile.Open(Path));
        await Assert.ThrowsAsync<IOException>(() => follower.RunAsync(Shop, default));
        Assert.Equal("c1", CursorFile.Open(Path).Cursor);
    }

    [Fact]
    public void A_change_is_one_line_without_control_characters()
    {
        var siblings = new GetResult(["\u001b[2J\n"u8.ToArray(), "a\tb"u8.ToArray()], DynamoContext.None, 1);
        var gone = new GetResult([], DynamoContext.None, 1);
        var page = new FeedPage([new(new("k\t") { Sort = "7" }, siblings), new(new(new byte[] { 0xff }), gone)], "c", true);
        Assert.Equal(["live\t0x6b09\t7\t\\x1b[2J\\x0a\ta\\x09b", "gone\t0xff\t"], FeedText.Lines(page));
        Assert.Equal(
            [
                """{"key":"k\t","sort":"7","values":["\u001B[2J\n","a\tb"],"siblings":2,"context":""}""",
                """{"key":{"base64":"/w=="},"gone":true,"values":[],"siblings":0,"context":""}""",
                """{"cursor":"c","caughtUp":true}""",
            ],
            FeedText.Json(page));
    }

    [Theory]
    [InlineData("24h", 86_400)]
    [InlineData("10s", 10)]
    [InlineData("off", 0)]
    [InlineData("9s", null)]
    [InlineData("366d", null)]
    [InlineData("24", null)]
    [InlineData("on", null)]
    public void A_retention_is_checked_before_any_option_is_set(string text, int? seconds)
    {
        var parsed = CommandTree.Create().Parse(["admin", "bucket", "shop", "--feed", text]);
        if (seconds is null) Assert.Contains("from 10s to 365d", Assert.Single(parsed.Errors).Message);
        else Assert.Equal(seconds, (int?)parsed.GetValue<TimeSpan?>("--feed")?.TotalSeconds);
    }

    [Fact]
    public void Status_names_the_nodes_that_index_or_do_not_respond() => Assert.Equal(
        "feed of a\\x1b: retention 1 d, 6 retained tombstones; still indexing on n2; not reached: n3",
        FeedStatus.Of(new FeedInfo("a\u001b", TimeSpan.FromDays(1), 6, [new NodeId("n2")], [new NodeId("n3")])));

    [Theory]
    [InlineData("wa", "watch")]
    [InlineData("watch --from n", "now")]
    public void The_command_is_completed(string line, string word) =>
        Assert.Contains(word, CommandTree.Create().Parse(line).GetCompletions().Select(c => c.Label));
}
