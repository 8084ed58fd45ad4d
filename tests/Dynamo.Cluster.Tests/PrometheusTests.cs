using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>What ops/ gives to Prometheus and Grafana, against a real Prometheus that scrapes real nodes.</summary>
[Collection(Crowd.Clusters)]
public sealed partial class PrometheusTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private readonly Cli _dynamo = new();
    private readonly HttpClient _http = new();
    private Process? _prometheus;

    public void Dispose()
    {
        _prometheus?.Kill();
        _prometheus?.WaitForExit();
        _prometheus?.Dispose();
        _http.Dispose();
        _dynamo.Dispose();
    }

    [PrometheusFact]
    public async Task Each_alert_is_raised_by_its_trouble_and_by_nothing_else()
    {
        using var promtool = Process.Start(new ProcessStartInfo("promtool", ["test", "rules", Ops("prometheus/alerts.test.yml")]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var (output, errors) = (promtool.StandardOutput.ReadToEndAsync(), promtool.StandardError.ReadToEndAsync());
        await promtool.WaitForExitAsync();
        Assert.True(promtool.ExitCode == 0, $"{await output}{await errors}");
    }

    [PrometheusFact]
    public async Task Everything_that_the_dashboard_and_the_alerts_ask_for_has_data()
    {
        var http = Cli.FreePorts(3);
        var up = await _dynamo.RunAsync("up", "--nodes", "3", "--detach", "--port", $"{Cli.FreePorts(3)}", "--http-port", $"{http}");
        Assert.True(up.Status == 0, up.Errors);
        var prometheus = await StartAsync(http);
        await using var client = await Cli.ConnectAsync(await _dynamo.AddressesAsync());
        var backup = await _dynamo.RunAsync("admin", "backup", "backups", "--timeout", "30s");
        Assert.True(backup.Status == 0, backup.Errors);
        var index = await _dynamo.RunAsync("admin", "index", "users", "city", "--path", "city", "--timeout", "30s");
        Assert.True(index.Status == 0, index.Errors);
        foreach (var expression in (string[])[.. DashboardExpressions(), .. AlertMetrics()])
        {
            // This cluster has no links.
            if (expression.Contains("dynamo_link_", StringComparison.Ordinal) || expression == "dynamo_datacenter_incomplete")
                continue;
            await Waiting.UntilAsync(
                async () =>
                {
                    await client.PutAsync("key", "value"u8.ToArray(), (await client.GetAsync("key")).Context);
                    return await HasDataAsync(prometheus, expression);
                },
                Limit, expression);
        }
        using var rules = JsonDocument.Parse(await _http.GetStringAsync($"{prometheus}/api/v1/rules"));
        var all = rules.RootElement.GetProperty("data").GetProperty("groups")[0].GetProperty("rules").EnumerateArray().ToArray();
        Assert.NotEmpty(all);
        Assert.All(all, rule => Assert.Equal("", rule.TryGetProperty("lastError", out var error) ? error.GetString() : ""));
    }

    /// <summary>Runs Prometheus on the configuration in ops/, with this cluster's ports.</summary>
    private async Task<string> StartAsync(int http)
    {
        var config = (await File.ReadAllTextAsync(Ops("prometheus/prometheus.yml")))
            .Replace("alerts.yml", Ops("prometheus/alerts.yml"), StringComparison.Ordinal).Replace("5s", "1s", StringComparison.Ordinal);
        for (var i = 0; i < 3; i++) config = config.Replace($":{8100 + i}\"", $":{http + i}\"", StringComparison.Ordinal);
        var file = Path.Combine(_dynamo.Folder, "prometheus.yml");
        await File.WriteAllTextAsync(file, config);
        var address = $"127.0.0.1:{Cli.FreePorts(1)}";
        _prometheus = Process.Start("prometheus", [$"--config.file={file}", $"--storage.tsdb.path={_dynamo.Folder}/prometheus", $"--web.listen-address={address}", "--log.level=error"]);
        return $"http://{address}";
    }

    private async Task<bool> HasDataAsync(string prometheus, string expression)
    {
        try
        {
            using var answer = JsonDocument.Parse(await _http.GetStringAsync($"{prometheus}/api/v1/query?query={Uri.EscapeDataString(expression)}"));
            return answer.RootElement.GetProperty("data").GetProperty("result").GetArrayLength() > 0;
        }
        catch (HttpRequestException e) when (e.StatusCode is null or HttpStatusCode.ServiceUnavailable)
        {
            // It is still starting.
            return false;
        }
    }

    private static IEnumerable<string> DashboardExpressions()
    {
        using var dashboard = JsonDocument.Parse(File.ReadAllText(Ops("grafana/dynamo.json")));
        foreach (var panel in dashboard.RootElement.GetProperty("panels").EnumerateArray())
        {
            if (!panel.TryGetProperty("targets", out var targets)) continue;
            foreach (var target in targets.EnumerateArray())
                yield return target.GetProperty("expr").GetString()!.Replace("$node", ".*", StringComparison.Ordinal).Replace("$__rate_interval", "10s", StringComparison.Ordinal);
        }
    }

    // An alert's own expression has data only when it is raised. Nodes without TLS have no certificate.
    private static IEnumerable<string> AlertMetrics() =>
        Metric().Matches(File.ReadAllText(Ops("prometheus/alerts.yml"))).Select(m => m.Value).Distinct()
        .Except(
        [
            "dynamo_remoting_certificate_left_seconds", "dynamo_http_certificate_left_seconds",
            "dynamo_remoting_client_certificate_left_seconds", "dynamo_remoting_authority_left_seconds",
        ]);

    private static string Ops(string path, [CallerFilePath] string here = "") => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "ops", path));

    [GeneratedRegex(@"\bdynamo_\w+", RegexOptions.None, 1000)]
    private static partial Regex Metric();
}

/// <summary>Runs where Prometheus is installed; .ci/run sees to that.</summary>
public sealed class PrometheusFactAttribute : FactAttribute
{
    public PrometheusFactAttribute() => Skip ??= Installed.Find("promtool") is null ? "prometheus is not installed (Debian: apt-get install prometheus)" : null;
}
