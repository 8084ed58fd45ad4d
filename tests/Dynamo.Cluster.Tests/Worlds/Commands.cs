using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Dynamo.Cluster.Tests.Faults;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>A response that a command is meant to get under some circumstances.</summary>
/// <param name="Status">The exit status, or the HTTP status.</param>
/// <param name="Text">A part of the message.</param>
internal sealed record Refusal(int Status, string Text);

/// <summary>The response to the last attempt of a command.</summary>
/// <param name="Status">The exit status, or the HTTP status. -1: the connection has failed.</param>
internal sealed partial record Reply(int Status, string Output, string Errors)
{
    public bool IsDone => Status is 0 or 200;

    /// <summary>The command is done, and no node has missed it.</summary>
    public bool ReachedAll => IsDone && !Unreached().IsMatch(Output + Errors);

    public bool MayPassLater => IsDone ? !ReachedAll : Status is -1 or 3 or 429 or 503 or 504;

    /// <summary>An earlier attempt has failed, and may still take effect.</summary>
    public bool WasRepeated { get; init; }

    public IEnumerable<JsonNode> Documents =>
        Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!);

    public JsonNode Json => Documents.First();

    /// <summary>For a command that the following steps depend on.</summary>
    public Reply OrThrow() => IsDone ? this : throw new CommandFailedException();

    public bool Is(Refusal refusal) =>
        Status == refusal.Status && (Output + Errors).Contains(refusal.Text, StringComparison.Ordinal);

    public override string ToString() => $"status {Status}: {Shorten(IsDone ? Errors + Output : Output + Errors)}";

    private static string Shorten(string text)
    {
        var line = Progress().Replace(text, "").ReplaceLineEndings(" ").Trim();
        return line.Length <= 600 ? line : $"{line[..600]}…";
    }

    [GeneratedRegex("""dynamo: not reached|"unreached":\[[^\]]""")]
    private static partial Regex Unreached();

    [GeneratedRegex(@"^[\w' ]+: \d+ %.*$", RegexOptions.Multiline)]
    private static partial Regex Progress();
}

/// <summary>Ends a part of a world. The logbook already has the failure of the command.</summary>
public sealed class CommandFailedException : Exception;

/// <summary>
/// Runs the real <c>dynamo</c> and sends HTTP requests, with their default timeouts, to any node that is in service.
/// It records each failure that is no intended refusal, and repeats a command that may pass later, as the manual says.
/// </summary>
internal sealed class Commands(WiredCluster cluster, Logbook logbook, Credentials? credentials) : IDisposable
{
    private const int MaxAttempts = 3;
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private readonly Cli _dynamo = new() { Variables = credentials?.AdminVariables ?? [] };
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        DefaultRequestHeaders = { Authorization = credentials is null ? null : new("Bearer", Credentials.AdminToken) },
    };

    /// <summary>The working directory of the commands.</summary>
    public string Folder => _dynamo.Folder;

    public void Dispose()
    {
        _http.Dispose();
        _dynamo.Dispose();
    }

    public Task<Reply> RunAsync(string[] arguments, params Refusal[] intended) =>
        RepeatAsync(() => RunOnceAsync(arguments, intended), intended);

    public Task<Reply> RunOnceAsync(string[] arguments, params Refusal[] intended) =>
        RunLocallyAsync([.. arguments, "--contact", $"{AnyNode().Address}"], intended);

    /// <summary>Runs a command that needs no cluster.</summary>
    public Task<Reply> RunLocallyAsync(string[] arguments, params Refusal[] intended) =>
        RecordAsync($"dynamo {string.Join(' ', arguments)}", intended, async () =>
        {
            var outcome = await _dynamo.RunAsync(arguments);
            return new Reply(outcome.Status, outcome.Output, outcome.Errors);
        });

    public Task<Reply> SendAsync(HttpMethod method, string path, object? body = null, params Refusal[] intended) =>
        RepeatAsync(() => SendOnceAsync(method, path, body, intended), intended);

    public Task<Reply> SendOnceAsync(HttpMethod method, string path, object? body = null, params Refusal[] intended) =>
        RecordAsync($"{method} {path}", intended, () => SendUnrecordedAsync(method, path, body));

    /// <summary>For a caller that judges the response itself.</summary>
    public async Task<Reply> SendUnrecordedAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{AnyNode().HttpPort}{path}");
        request.Content = body is null ? null : JsonContent.Create(body);
        try
        {
            using var response = await _http.SendAsync(request);
            return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), "");
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return new(-1, "", e.Message);
        }
    }

    private WiredNode AnyNode() => Random.Shared.GetItems([.. cluster.InService], 1)[0];

    private static async Task<Reply> RepeatAsync(Func<Task<Reply>> attempt, Refusal[] intended)
    {
        var reply = await attempt();
        for (var i = 1; i < MaxAttempts && !reply.IsDone && reply.MayPassLater && !intended.Any(reply.Is); i++)
        {
            await Task.Delay(RetryPause);
            reply = await attempt() with { WasRepeated = true };
        }
        return reply;
    }

    private async Task<Reply> RecordAsync(string command, Refusal[] intended, Func<Task<Reply>> run)
    {
        var start = logbook.Now;
        var reply = await run();
        logbook.Note($"{command} (from {start:0.000} s): {reply}");
        var text = $"{reply}";
        if (reply.ReachedAll || intended.Any(reply.Is)) return reply;
        var failureClass = reply.MayPassLater ? Failure.ClassOf(text) : FailureClass.Permanent;
        // The shortened output may have lost the list of those nodes.
        if (reply.IsDone) text = $"some nodes were not reached; {text}";
        logbook.Failures.Enqueue(new(command, start, logbook.Now, failureClass, text) { IsCommand = true });
        return reply;
    }
}
