namespace Dynamo.Cluster.Tests;

/// <summary>Examples of the manual, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [Fact]
    public async Task The_manual_undoes_a_mistake_and_keeps_the_later_edit()
    {
        var page = await File.ReadAllTextAsync($"{TutorialTests.RootOf()}/docs/operate/undo.md");
        var lines = TutorialTests.Blocks(page, "sh").Single().Split('\n').Skip(1);
        // The follower must be the shell's own child, and each pause lasts for so many points.
        var script = string.Join('\n', lines)
            .Replace("dynamo admin backup", $"'{nodes.Cli.Program}' admin backup", StringComparison.Ordinal);

        var output = await PasteAsync($$"""
            trap 'kill $! 2>/dev/null; wait' EXIT
            points() { ls backups/points 2>/dev/null | wc -l; }
            sleep() {
              last=$(($(points) + $1))
              until [ $(points) -gt $last ] && ls backups/backups/*.json >/dev/null 2>&1; do kill -0 $! || exit 1; command sleep 0.1; done
            }
            {{script}}
            """);

        Assert.EndsWith("got earlier values: 1 key\nchanged again, and kept: 1 key\n  devices/d2\nactive\nretired\n", output);
    }

    [Fact]
    public async Task The_manual_filters_and_sums_readings()
    {
        var page = await File.ReadAllTextAsync($"{TutorialTests.RootOf()}/docs/use/totals.md");
        var session = TutorialTests.Blocks(page, "console").Single().TrimEnd().Split('\n').ToLookup(line => line[0] == '$');
        var curls = TutorialTests.Blocks(page, "sh")[0];
        var http = new Uri(await nodes.Cli.HttpAsync()).Authority;

        var printed = await PasteAsync(string.Join('\n', session[true].Select(line => line[2..])));
        var fetched = await PasteAsync(curls.Replace("localhost:8100", http, StringComparison.Ordinal));

        Assert.Equal(session[false].TakeLast(3), printed.TrimEnd().Split('\n').TakeLast(3));
        Assert.EndsWith(curls.TrimEnd().Split("# ")[^1], fetched.TrimEnd());
    }

    private async Task<string> PasteAsync(string lines)
    {
        var ran = await nodes.Cli.PasteAsync($$"""
            dynamo() { '{{nodes.Cli.Program}}' "$@" --timeout 30s; }
            {{lines}}
            """);
        Assert.True(ran.Status == 0, $"{ran}");
        return ran.Output;
    }
}
