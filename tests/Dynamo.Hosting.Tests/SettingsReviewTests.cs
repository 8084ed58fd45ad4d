namespace Dynamo.Hosting.Tests;

public sealed class SettingsReviewTests
{
    [Theory]
    [InlineData("dynmo.storage.data-dir = x", "2:26: dynmo.storage.data-dir is not a setting: did you mean dynamo.storage.data-dir?")]
    [InlineData("\"dynamo.storage.data-dir\" = x", "did you mean dynamo.storage.data-dir?")]
    [InlineData("storage { data-dir = x }", "did you mean dynamo.storage.data-dir?")]
    [InlineData("akka { dynamo.node.zone = x }", "did you mean dynamo.node.zone?")]
    [InlineData("akka.log-level = DEBUG", "did you mean akka.loglevel?")]
    [InlineData("banana = 1", "banana is not a setting")]
    [InlineData("dynamo.node.zone { name = x }", "is ignored: expected a single value")]
    [InlineData("dynamo.storage.data-dir = \"C:\\temp\"", "use '/' in paths")]
    [InlineData("dynamo.bucket.ttl = 3600", "means 3600ms: write 3600ms or 3600s")]
    [InlineData("akka.remote.dot-netty.tcp.polling = maybe", "expected on or off")]
    public void A_suspect_line_gets_a_warning_with_its_place(string line, string end)
    {
        var warning = Assert.Single(Parse(line).Warnings);
        Assert.StartsWith("n.conf:2:", warning, StringComparison.Ordinal);
        Assert.EndsWith(end, warning, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("511MiB", "rocksdb", "dynamo.memory is 511 MiB: under load, a node can exceed a budget below 512 MiB")]
    [InlineData("512MiB", "rocksdb", null)]
    [InlineData("128MiB", "memory", null)]
    public void A_memory_budget_too_small_to_be_a_bound_gets_a_warning(string budget, string engine, string? warning) =>
        Assert.Equal(warning, Parse($"dynamo {{ memory = {budget}, storage.engine = {engine} }}").Warnings.SingleOrDefault());

    [Fact]
    public void Variables_custom_akka_sections_and_all_spellings_of_values_pass_without_warning()
    {
        var config = Parse("""
            site { zone = "1.5m" }
            dynamo { node.zone = ${site.zone}, http.enabled = no, limits.value-bytes = 1.5MiB, transfers.drop-delay = 0 }
            akka.actor.my-dispatcher.throughput = 1
            """);
        Assert.Empty(config.Warnings);
        Assert.Equal(("1.5m", 3 << 19), (config.Settings.Node.Zone, config.Settings.Limits.Requests.MaxValueBytes));
        Assert.False(config.Akka.GetBoolean("dynamo.http.enabled"));
    }

    [Fact]
    public void The_effective_settings_hide_secrets_and_can_be_read_again()
    {
        var lines = Parse("""
            key = hunter2
            dynamo { cluster.secret = ${key}, telemetry.otlp-endpoint = "http://me:hunter2@localhost", bucket.r = 1 }
            """).Describe().ToArray();
        Assert.DoesNotContain(lines, line => line.Contains("hunter2", StringComparison.Ordinal));
        Assert.Contains("# dynamo.cluster.secret is set (hidden)", lines);
        Assert.Contains("dynamo.bucket.n = \"3\"", lines);
        var again = NodeConfig.Parse(string.Join('\n', lines));
        Assert.Empty(again.Warnings);
        Assert.Equal(1, again.Settings.Bucket.Quorum.R);
    }

    private static NodeConfig Parse(string hocon) => NodeConfig.Parse($"dynamo.node.name = n1\n{hocon}", "n.conf");
}
