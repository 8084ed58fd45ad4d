using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Client;
using Dynamo.Client.Indexes;

namespace Dynamo.Cluster.Tests;

/// <summary>The steps of docs/operate/erasure.md, judged by the bytes in the nodes' files.</summary>
[Collection(Crowd.Clusters)]
public sealed partial class ErasureTests : IDisposable
{
    private const int Items = 50;
    private readonly Cli _dynamo = new();
    private readonly string _marker = RandomNumberGenerator.GetHexString(32, lowercase: true);

    [GeneratedRegex(@"```sh\n(?<commands>.*?)```", RegexOptions.Singleline, -1)]
    private static partial Regex Step { get; }

    public void Dispose() => _dynamo.Dispose();

    // Only a node's own process shows how it loads RocksDB, on which the list of blob files depends.
    [Fact]
    public Task After_the_steps_no_file_of_RocksDB_has_the_value_or_the_term() => AssertErasedAsync("rocksdb");

    [Fact]
    public Task After_the_steps_no_file_of_SQLite_has_the_value_or_the_term() => AssertErasedAsync("sqlite");

    private async Task AssertErasedAsync(string engine)
    {
        await RunAsync($"""
            '{_dynamo.Program}' up --nodes 3 --engine {engine} --detach --port {Cli.FreePorts(3)}
            dynamo admin index users email --path email
            dynamo admin bucket orders --feed 1h
            """);
        await using var client = await Cli.ConnectAsync(await _dynamo.AddressesAsync());
        await WriteCustomerAsync(client, "u16", "another");
        await WriteCustomerAsync(client, "u17", _marker);
        var byEmail = client.DeclaredIndex("users", "email");
        Assert.Single(await byEmail.FindAsync(new IndexQuery(_marker) { CatchUp = true }).ToListAsync());
        // The first values reach table files. Their siblings stay in the logs, and one node misses them.
        await RunAsync("until dynamo admin verify; do sleep 1; done; dynamo admin compact");
        Cli.Kill(_dynamo.Processes()[2]);
        await WriteCustomerAsync(client, "u17", _marker);
        await RunAsync($"'{_dynamo.Program}' up --detach");
        var before = FilesWithMarker();
        Assert.All(
            ["n1", "n2", "n3"], node => Assert.Contains(before, file => file.Contains($"/{node}/", StringComparison.Ordinal)));

        var page = await File.ReadAllTextAsync($"{TutorialTests.RootOf()}/docs/operate/erasure.md");
        var output = await RunAsync(string.Concat(Step.Matches(page).Select(step => step.Groups["commands"].Value)));

        Assert.Contains($"deleted {Items} items\n", output);
        Assert.Empty(FilesWithMarker());
        Assert.Empty(await byEmail.FindAsync(_marker).ToListAsync());
        Assert.Equal(Items, await client.QueryAsync(new(new("u16", "orders"))).CountAsync());
    }

    // The first order is large enough for a blob file, and for overflow pages.
    private static async Task WriteCustomerAsync(DynamoClient client, string id, string email)
    {
        await client.PutAsync(new(id, "users"), Encoding.UTF8.GetBytes($$"""{"email":"{{email}}"}"""), DynamoContext.None);
        for (var i = 0; i < Items; i++)
        {
            byte[] order = [.. RandomNumberGenerator.GetBytes(i == 0 ? 100_000 : 200), .. Encoding.UTF8.GetBytes(email)];
            await client.PutAsync(new DynamoKey(id, "orders") { Sort = $"{i}" }, order, DynamoContext.None);
        }
    }

    private async Task<string> RunAsync(string lines)
    {
        var ran = await _dynamo.PasteAsync($$"""
            dynamo() { '{{_dynamo.Program}}' "$@" --timeout 30s; }
            {{lines}}
            """);
        Assert.True(ran.Status == 0, $"{ran.Output}{ran.Errors}");
        return ran.Output;
    }

    // A running node locks some of its files against .NET, but not against grep.
    private string[] FilesWithMarker()
    {
        using var grep = _dynamo.Start(["-rlsaF", _marker, ".dynamo"], "grep");
        return grep.StandardOutput.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
