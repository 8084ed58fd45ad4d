using System.Text.Json.Nodes;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Clusters)]
public sealed class DownMemberTests : IDisposable
{
    private readonly Cli _dynamo = new();
    private readonly DirectoryInfo _backups = Directory.CreateTempSubdirectory();

    public void Dispose()
    {
        _dynamo.Dispose();
        _backups.Delete(recursive: true);
    }

    [Fact]
    public async Task Commands_name_a_member_that_is_down_and_HTTP_has_every_field_of_the_status()
    {
        var up = await _dynamo.RunAsync("up", "--nodes", "3", "--detach", "--port", $"{Cli.FreePorts(3)}");
        Assert.True(up.Status == 0, up.Errors);
        await AdminAsync(0, "bucket", "shop", "--feed", "1h");
        await AdminAsync(0, "backup", _backups.FullName);
        await AdminAsync(0, "split");
        using var http = new HttpClient { BaseAddress = new Uri($"{await _dynamo.HttpAsync()}") };
        Cli.Signal(_dynamo.Processes()[2], "KILL");
        await Waiting.UntilAsync(
            async () => (await http.GetStringAsync("/admin/status")).Contains("not by n1, n2", StringComparison.Ordinal),
            TimeSpan.FromMinutes(1));

        var printed = FieldsOf(JsonNode.Parse(await AdminAsync(0, "status", "--json"))).ToHashSet();
        var served = FieldsOf(JsonNode.Parse(await http.GetStringAsync("/admin/status")));

        Assert.Subset(printed, new HashSet<string> { "backupAgeMs.", "split.", "nodes.seen.", "nodes.keys.", "feeds.bucket." });
        Assert.Empty(printed.Except(served.Select(path => path.Replace("report.", "", StringComparison.Ordinal))));
        Assert.Matches("no answer from n3", await AdminAsync(3, "hints"));
        Assert.Matches("n3 .*no answer", await AdminAsync(3, "ping"));
        Assert.Matches("not reached: n3", await AdminAsync(3, "buckets"));
        Assert.Matches("(?s)n2: 5.*n3: skipped", await AdminAsync(3, "rate", "5MiB"));
    }

    private static IEnumerable<string> FieldsOf(JsonNode? json) => json switch
    {
        JsonObject fields => fields.SelectMany(f => FieldsOf(f.Value).Append("").Select(path => $"{f.Key}.{path}")),
        JsonArray items => items.SelectMany(FieldsOf),
        _ => [],
    };

    private async Task<string> AdminAsync(int status, params string[] words)
    {
        var outcome = await _dynamo.RunAsync(["admin", .. words, "--timeout", "2m"]).WaitAsync(TimeSpan.FromMinutes(1));
        Assert.True(outcome.Status == status, outcome.Errors);
        return outcome.Output + outcome.Errors;
    }
}
