using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using Dynamo.Core.Ring;

namespace Dynamo.Cluster.Tests;

/// <summary>Import, export and scripts. Most commands run in one shell, to save process starts.</summary>
public sealed partial class DataCommandsTests
{
    [Fact]
    public async Task Export_then_import_keeps_everything_and_a_second_import_changes_nothing()
    {
        string[] records =
        [
            """{"key":{"base64":"/wA="},"value":{"base64":"/g=="},"contentType":"a/b","contentEncoding":"gzip"}""",
            """{"key":"two","value":"=1","siblings":[{"value":"","expires":"2099-01-01T12:00:00Z"}]}""",
            """{"key":"count","value":-9007199254740993,"type":"counter","expires":"2099-01-01T12:00:00Z"}""",
            """{"key":"set","value":["a","b"],"type":"set"}""",
            """{"key":"empty","value":[],"type":"set"}""",
            """{"key":"flag","value":false,"type":"flag"}""",
            """{"key":"mixed","value":"r","type":"register","siblings":[{"value":"plain"}]}""",
            """{"key":"map","value":[{"field":"n","type":"counter","value":0}],"type":"map"}""",
        ];
        await File.WriteAllLinesAsync(PathOf("in.jsonl"), records);
        string[] script =
        [
            "import in.jsonl --bucket source", "export all.csv.gz --bucket source",
            "counter incr count 5", "set add set a stale", "map update map --incr n=2 --on stale", "put flag plain",
            "import all.csv.gz", "import all.csv.gz", "export out.jsonl",
        ];
        var ran = await nodes.Cli.RunOnAsync(script, "shell", "--bucket", "copy");
        Assert.True(ran.Status == 0, ran.Errors);
        Assert.Equal(Siblings(records), Siblings(await File.ReadAllLinesAsync(PathOf("out.jsonl"))));

        // Without the gzip trailer, the file may be incomplete.
        await File.WriteAllBytesAsync(PathOf("cut.gz"), (await File.ReadAllBytesAsync(PathOf("all.csv.gz")))[..^8]);
        var cut = await nodes.Cli.RunAsync("import", "cut.gz");
        Assert.Equal(2, cut.Status);
        Assert.Contains("truncated", cut.Errors);
    }

    [Fact]
    public async Task Many_buckets_are_exported_in_one_pass_over_the_ring_whatever_their_N()
    {
        var keys = Enumerable.Range(0, 200)
            .Select(i => (Bucket: $"tenant{i % 12}", Key: $"{(i < 180 ? "pass" : "skip")}{i}")).ToArray();
        await File.WriteAllLinesAsync(PathOf("tenants.jsonl"), keys.Select(k => $$"""{"bucket":"{{k.Bucket}}","key":"{{k.Key}}","value":"x"}"""));
        await DoneAsync("admin", "bucket", "tenant0", "--n", "1", "--r", "1", "--w", "1");
        await DoneAsync("import", "tenants.jsonl");
        await DoneAsync("export", "pass.jsonl", "--prefix", "pass");
        var exported = (await File.ReadAllLinesAsync(PathOf("pass.jsonl"))).Select(line => JsonNode.Parse(line)!);
        Assert.Equal(
            keys[..180].OrderBy(k => StorageKey.Of(k.Bucket, Encoding.UTF8.GetBytes(k.Key)).Token),
            exported.Select(record => ((string)record["bucket"]!, (string)record["key"]!)));
    }

    [Fact]
    public async Task A_piped_import_reports_bad_lines_and_they_lose_nothing()
    {
        string[] lines =
        [
            """{"key":"k","value":"first"}""", "{", """{"key":"k","value":"last"}""",
            """{"key":"k","value":"old","expires":"2001-01-01T00:00:00+01:00"}""",
            $$"""{"key":"k","type":"register","value":"{{new string('x', 2 << 20)}}"}""",
        ];
        var ran = await nodes.Cli.RunOnAsync(lines, "import", "--bucket", "piped", "--ttl", "1h");
        Assert.Equal(2, ran.Status);
        Assert.StartsWith("records: 2 imported, 1 expired, 2 failed\nkeys: 1 of 1 occurred more than once", ran.Output);
        Assert.Matches("standard input: line 2: invalid JSON(?s).*line 5: .*value-bytes", ran.Errors);
        var got = await nodes.Cli.RunAsync("get", "k", "--bucket", "piped", "--timeout", "30s");
        Assert.Matches("^expires in 5[0-9] min", got.Errors);
        Assert.Equal("last\n", got.Output);
    }

    [Fact]
    public async Task A_UTF16_script_runs_against_the_contacts_of_the_environment()
    {
        string[] script =
        [
            "put wide ä --content-type a/b", "put wide ä --content-type a/b --blind", "resolve wide", "2",
            "get wide --json",
        ];
        using var shell = Process.Start(new ProcessStartInfo(Programs.Cli, "shell --timeout 30s")
        {
            Environment = { ["DYNAMO_CONTACT"] = string.Join(',', await nodes.Cli.AddressesAsync()) },
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            StandardInputEncoding = Encoding.Unicode,
        })!;
        await shell.StandardInput.WriteAsync(string.Join("\r\n", script));
        shell.StandardInput.Close();
        var output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
        Assert.Contains("\"values\":[\"ä\"]", output);
        Assert.Contains("\"metadata\":[{\"contentType\":\"a/b\"}]", output);
    }

    private string PathOf(string name) => Path.Combine(nodes.Cli.Folder, name);

    // The order of siblings is arbitrary, and an expiry moves by the latency of a request.
    private static IEnumerable<string> Siblings(string[] lines) =>
        from record in lines.Select(line => JsonNode.Parse(line)!)
        from value in (record["siblings"]?.AsArray() ?? []).Append(record)
        let text = $"{record["key"]} {value["value"]} {value["type"]} {value["contentType"]} {value["contentEncoding"]}"
        orderby text
        select $"{text} {value["expires"]?.ToString()[..10]}";
}
