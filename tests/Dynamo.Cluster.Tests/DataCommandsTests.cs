using System.Text.Json;

namespace Dynamo.Cluster.Tests;

/// <summary>One cluster for all tests of commands that need no fault.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    public Cli Cli { get; } = new();

    public async Task InitializeAsync()
    {
        var up = await Cli.RunAsync("up", "--nodes", "3", "--engine", "memory", "--detach", "--port", Cli.FreePorts(3).ToString());
        Assert.True(up.Status == 0, up.Errors);
    }

    public Task DisposeAsync()
    {
        Cli.Dispose();
        return Task.CompletedTask;
    }
}

/// <summary>Data types, conditional puts, expiry and listing at the command line.</summary>
[Collection(Crowd.Nodes)]
public sealed partial class DataCommandsTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>
{
    [Fact]
    public async Task Data_types_are_updated_and_shown()
    {
        Assert.Equal("5\n", await UpdatedAsync("counter", "incr", "likes", "5"));
        Assert.Equal("4\n", await UpdatedAsync("counter", "decr", "likes"));
        Assert.Equal("4\n", await DoneAsync("counter", "get", "likes"));
        Assert.Equal("4\n", await DoneAsync("get", "likes"));

        await UpdatedAsync("set", "add", "tags", "red", "blue");
        await UpdatedAsync("set", "remove", "tags", "red");
        await UpdatedAsync("set", "add", "tags", "green");
        Assert.Equal("blue\ngreen\n", await DoneAsync("set", "get", "tags"));

        await UpdatedAsync("register", "set", "title", "Home");
        Assert.Equal("Home\n", await DoneAsync("register", "get", "title"));
        await UpdatedAsync("flag", "on", "open");
        Assert.Equal("on\n", await DoneAsync("flag", "get", "open"));
        await UpdatedAsync("flag", "off", "open");
        Assert.Equal("off\n", await DoneAsync("flag", "get", "open"));

        await UpdatedAsync("map", "update", "cart", "--add", "items=apple", "--add", "items=pear", "--incr", "visits=2", "--assign", "owner=Ada", "--on", "paid");
        await UpdatedAsync("map", "update", "cart", "--drop", "items=pear", "--remove", "register:owner");
        Assert.Equal("items (set): apple\npaid (flag): on\nvisits (counter): 2\n", await DoneAsync("map", "get", "cart"));
        using var json = JsonDocument.Parse(await DoneAsync("map", "get", "cart", "--json"));
        Assert.Equal("map", json.RootElement.GetProperty("data")[0].GetProperty("type").GetString());
    }

    [Fact]
    public async Task Conditions_are_checked_and_the_answer_says_how()
    {
        var stored = await DoneAsync("put", "lock", "a", "--if-absent");
        Assert.Matches("^stored: .*\ncondition: checked by n[1-3] against [23] replicas; it is the key's first live replica, which serializes conditional puts\n$", stored);
        await RefusedAsync(4, "dynamo: nothing was written: the key has a value\n", "put", "lock", "b", "--if-absent");
        using var got = JsonDocument.Parse(await DoneAsync("get", "lock", "--json"));
        var context = got.RootElement.GetProperty("context").GetString()!;
        await DoneAsync("put", "lock", "c", "--if-unchanged", "--context", context);
        await RefusedAsync(4, "dynamo: nothing was written: the key has a write that the context has not seen\n", "put", "lock", "d", "--if-unchanged", "--context", context);
        await RefusedAsync(4, "dynamo: nothing was written: the key has a write that the context has not seen\n", "delete", "lock", "--if-unchanged", "--context", context);
        Assert.Equal("c\n", await DoneAsync("get", "lock"));
    }

    [Fact]
    public async Task A_value_expires()
    {
        await DoneAsync("counter", "incr", "lasting");
        await DoneAsync("counter", "incr", "lasting", "--ttl", "1s", "--keep-ttl");
        await DoneAsync("put", "brief", "v", "--ttl", "1s");
        await Waiting.UntilAsync(async () => (await nodes.Cli.RunAsync("get", "brief")).Status != 0, TimeSpan.FromMinutes(1));
        Assert.Equal(["2"], Lines(await DoneAsync("counter", "get", "lasting")));
        await DoneAsync("admin", "bucket", "sessions", "--ttl", "90s");
        Assert.Contains("new values expire after 90 s", await DoneAsync("admin", "bucket", "sessions"));
    }

    [Fact]
    public async Task Keys_are_listed_by_bucket_and_prefix_and_in_pages()
    {
        foreach (var key in new[] { "user-1", "user-2", "item-1" }) await DoneAsync("put", key, "v", "--bucket", "shop");
        Assert.Equal(["item-1", "user-1", "user-2"], Lines(await DoneAsync("list", "--bucket", "shop")));
        Assert.Equal(["user-1", "user-2"], Lines(await DoneAsync("list", "--bucket", "shop", "--prefix", "user-")));
        Assert.Contains("shop", Lines(await DoneAsync("list", "--buckets")));

        var first = await nodes.Cli.RunAsync("list", "--bucket", "shop", "--limit", "1");
        var token = first.Errors.Trim().Split(' ')[^1];
        var rest = Lines(await DoneAsync("list", "--bucket", "shop", "--after", token));
        Assert.Equal(["item-1", "user-1", "user-2"], Lines(first.Output).Concat(rest).Order());
    }

    [Fact]
    public async Task A_shell_runs_the_lines_of_a_pipe_and_goes_on_after_a_mistake()
    {
        string[] lines =
        [
            "# a conflict, resolved by its number", "put piped one", "put piped two --blind", "frob", "get piped", "resolve piped", "2", "get piped",
            """set add words "two words" other""", "", "get nothing",
        ];
        var ran = await nodes.Cli.RunOnAsync(lines, "shell");
        Assert.Matches("^stored: .*\nstored: .*\n2 siblings, written concurrently; a put resolves them:\n(one\ntwo|two\none)\n(.*\n){3}Keep .*resolved: .*\n(one|two)\nupdated: .*\n$", ran.Output);
        Assert.Contains("'frob' is not a command", ran.Errors);
        Assert.EndsWith("dynamo: not found: nothing in bucket default\n", ran.Errors);
        Assert.Equal(1, ran.Status);
        var ended = await nodes.Cli.RunOnAsync(["counter incr shared 2", "exit", "counter incr shared"], "shell", "--json", "--bucket", "shell");
        Assert.Equal(0, ended.Status);
        Assert.Single(Lines(ended.Output));
        Assert.Equal("2\n", await DoneAsync("counter", "get", "shared", "--bucket", "shell"));
    }

    [Fact]
    public async Task A_line_of_the_shell_may_have_words_that_look_like_options_but_no_input_of_its_own()
    {
        var ran = await nodes.Cli.RunOnAsync(["put dashed before", "put dashed --value-file -", "put -- dashed --after", "get dashed"], "shell");
        Assert.EndsWith("\n--after\n", ran.Output);
        Assert.Equal((2, "dynamo: --value-file -: this shell reads its commands from standard input\n"), (ran.Status, ran.Errors));
    }

    [Fact]
    public async Task The_shell_keeps_quotes_that_belong_to_a_value()
    {
        string[] lines =
        [
            """put q {"a":1}""", "get q", """put q '{"a": 1}'""", "get q", """put q "{\"a\": 2}" --timeout="9s" """, "get q", "put q don't", "get q",
            """put q 'it'\''s'""", "get q", """put q C:\data\x""", "get q", "put q 'open",
        ];
        var ran = await nodes.Cli.RunOnAsync(lines, "shell");
        Assert.Equal(["{\"a\":1}", "{\"a\": 1}", "{\"a\": 2}", "don't", "it's", @"C:\data\x"], ran.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(l => !l.StartsWith("stored", StringComparison.Ordinal)));
        Assert.Equal((2, "dynamo: the quote ' at character 7 is not closed\n"), (ran.Status, ran.Errors));
    }

    [Theory]
    [InlineData("--ttl 5 is not a duration from 1s to 36500d", "put", "k", "v", "--ttl", "5")]
    [InlineData("--ttl 10ms is not a duration", "put", "k", "v", "--ttl", "10ms")]
    [InlineData("--if-absent cannot be combined", "put", "k", "v", "--if-absent", "--blind")]
    [InlineData("--blind and --if-unchanged cannot be combined", "put", "k", "v", "--if-unchanged", "--blind")]
    [InlineData("--if-unchanged needs --context", "put", "k", "v", "--if-unchanged")]
    [InlineData("--if-unchanged needs --context", "delete", "k", "--if-unchanged")]
    [InlineData("'1'", "resolve", "k", "1")]
    [InlineData("run the reader with --exec", "watch", "--cursor-file", "cursor")]
    [InlineData("the map's update is empty", "map", "update", "k")]
    [InlineData("--incr a=b: b is not a 64-bit integer", "map", "update", "k", "--incr", "a=b")]
    [InlineData("--add nothing is not FIELD=VALUE", "map", "update", "k", "--add", "nothing")]
    [InlineData("--remove owner is not TYPE:FIELD", "map", "update", "k", "--remove", "owner")]
    [InlineData("the field a is updated twice as a register", "map", "update", "k", "--assign", "a=1", "--assign", "a=2")]
    [InlineData("is not the token of a listing", "list", "--after", "x")]
    [InlineData("--limit must be at least 1 (got 0)", "list", "--limit", "0")]
    [InlineData("--buckets cannot be combined", "list", "--buckets", "--prefix", "a")]
    [InlineData("'x' is not a 64-bit integer, for incr", "counter", "incr", "k", "x")]
    [InlineData("'x' is not a 32-bit integer, for --w", "put", "k", "v", "--w", "x")]
    [InlineData("Must be one of: 'siblings' 'last-write-wins'.", "admin", "bucket", "b", "--conflicts", "none")]
    [InlineData("a bucket name must be 1 to 64 bytes (got 0)\n", "get", "k", "--bucket", "")]
    [InlineData("--value-file is empty", "put", "k", "--value-file", "")]
    [InlineData("'http://n1:7100' is not an address", "get", "k", "--contact", "http://n1:7100")]
    public async Task Wrong_use_is_answered_with_one_line_that_names_it(string said, params string[] arguments)
    {
        var outcome = await nodes.Cli.RunAsync(arguments);
        Assert.Equal(2, outcome.Status);
        Assert.Contains(said, outcome.Errors);
        Assert.Single(Lines(outcome.Errors));
    }

    [Fact]
    public async Task An_update_that_does_not_fit_says_what_the_key_holds()
    {
        await DoneAsync("put", "plain", "v");
        await RefusedAsync(3, "dynamo: the key holds a plain value, not only a counter: delete it first\n", "counter", "incr", "plain");
        await RefusedAsync(3, "dynamo: the key plain holds something other than a counter: see 'dynamo get'\n", "counter", "get", "plain");
        await RefusedAsync(1, "dynamo: not found: nothing in bucket default\n", "set", "get", "nothing");
    }

    [Fact]
    public async Task A_delete_without_a_context_does_not_call_an_existing_key_missing()
    {
        string[] lines = ["put kept v", "delete kept --blind", "delete kept --context ''", "delete nothing --blind", "get kept"];
        var ran = await nodes.Cli.RunOnAsync(lines, "shell");
        Assert.Matches("^(dynamo: nothing was deleted, as a delete needs a context.*\n){2}dynamo: not found: nothing in bucket default\n$", ran.Errors);
        Assert.EndsWith("\nv\n", ran.Output);
    }

    [Fact]
    public async Task A_delete_of_a_key_without_a_value_is_not_found_unless_it_has_a_context()
    {
        await DoneAsync("put", "twice", "v");
        await DoneAsync("delete", "twice");
        var context = (await GetAsync("twice")).Context;

        await RefusedAsync(1, "dynamo: not found: twice in bucket default\n", "delete", "twice");

        Assert.NotEqual(context, (await GetAsync("twice")).Context);
        await DoneAsync("delete", "twice", "--context", context);
    }

    [Fact]
    public async Task A_script_resolves_siblings_by_a_put_and_not_by_a_number()
    {
        await nodes.Cli.RunOnAsync(["put chosen a --w 3", "put chosen b --blind --w 3"], "shell");
        var (context, _) = await GetAsync("chosen");

        var byNumber = await nodes.Cli.RunAsync("resolve", "chosen", "2", "--context", context);
        var unanswered = await nodes.Cli.RunOnAsync([], "resolve", "chosen");

        Assert.Equal((2, 2, 2), (byNumber.Status, unanswered.Status, (await GetAsync("chosen")).Values.Length));
        Assert.Contains("dynamo put --context", unanswered.Errors, StringComparison.Ordinal);
        await DoneAsync("put", "chosen", "b", "--context", context);
        Assert.Equal(["b"], (await GetAsync("chosen")).Values);
    }

    [Fact]
    public async Task A_new_ttl_of_a_bucket_is_said_to_spare_its_existing_values()
    {
        var said = await DoneAsync("admin", "bucket", "visits", "--ttl", "2s");

        Assert.Matches("new values expire after 2 s.*\nexisting values keep their expiry", said);
    }

    [Fact]
    public async Task The_chosen_sibling_keeps_its_expiry()
    {
        await nodes.Cli.RunOnAsync(["put token lasting --w 3", "put token brief --blind --ttl 1h --w 3"], "shell");
        var (_, values) = await GetAsync("token");

        await nodes.Cli.RunOnAsync([$"{Array.IndexOf(values, "brief") + 1}"], "resolve", "token");

        Assert.Equal(["brief"], (await GetAsync("token")).Values);
        Assert.Matches(@"""ttlMs"":3\d{6}\b", await DoneAsync("get", "token", "--json"));
    }

    private async Task<(string Context, string[] Values)> GetAsync(string key)
    {
        using var got = JsonDocument.Parse((await nodes.Cli.RunAsync("get", key, "--json")).Output);
        var values = got.RootElement.GetProperty("values").EnumerateArray().Select(value => value.GetString()!);
        return (got.RootElement.GetProperty("context").GetString()!, [.. values]);
    }

    // The next update may have another coordinator, and it counts what that one holds.
    private Task<string> UpdatedAsync(params string[] arguments) => DoneAsync([.. arguments, "--w", "3"]);

    private async Task<string> DoneAsync(params string[] arguments)
    {
        var outcome = await nodes.Cli.RunAsync(arguments);
        Assert.True(outcome.Status == 0, outcome.Errors);
        return outcome.Output;
    }

    private async Task RefusedAsync(int status, string said, params string[] arguments)
    {
        var outcome = await nodes.Cli.RunAsync(arguments);
        Assert.Equal((status, said), (outcome.Status, outcome.Errors));
    }

    private static string[] Lines(string output) => [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)];
}
