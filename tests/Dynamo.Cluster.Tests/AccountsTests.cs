using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>samples/Accounts: sharded persistent actors in three processes with embedded nodes.</summary>
[Collection(Crowd.Nodes)]
public sealed class AccountsTests(ITestOutputHelper output) : IDisposable
{
    private const int Accounts = 12;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly Cli _dynamo = new();
    private readonly HttpClient _http = new();
    private readonly int _port = Cli.FreePorts(10);
    private readonly Dictionary<int, Process> _processes = [];
    private readonly int[] _bookings = new int[Accounts];
    private readonly ConcurrentQueue<string> _log = [];
    private volatile bool _isOver;

    [Fact]
    public async Task Balances_and_their_projection_stay_right_while_each_process_is_killed_in_turn()
    {
        int[] all = [1, 2, 3];
        await Task.WhenAll(all.Select(StartAsync));
        Task[] tellers = [.. Enumerable.Range(0, Accounts).Select(BookAsync)];
        foreach (var process in all)
        {
            await ProgressAsync(tellers);
            Kill(process);
            await ProgressAsync(tellers);
            await StartAsync(process);
        }
        _isOver = true;
        await Task.WhenAll(tellers);
        await Task.WhenAll(all.Select(AwaitLedgerAsync));

        foreach (var process in all) Kill(process);
        await Task.WhenAll(all.Select(StartAsync));
        for (var account = 0; account < Accounts; account++)
            Assert.Equal(SumUpTo(_bookings[account]), await SendAsync(HttpMethod.Get, $"a{account}"));
        await Task.WhenAll(all.Select(AwaitLedgerAsync));
    }

    public void Dispose()
    {
        _isOver = true;
        foreach (var process in _processes.Keys.ToArray()) Kill(process);
        output.WriteLine($"bookings by account: {string.Join(' ', _bookings)}\n{string.Join('\n', _log.TakeLast(300))}");
        _http.Dispose();
        _dynamo.Dispose();
    }

    private static string SumUpTo(long n) => $"{n * (n + 1) / 2}";

    private async Task BookAsync(int account)
    {
        for (var n = 1; !_isOver; _bookings[account] = n++)
            Assert.Equal(SumUpTo(n), await SendAsync(HttpMethod.Put, $"a{account}/bookings/{n}?amount={n}"));
    }

    private Task AwaitLedgerAsync(int process) => Waiting.UntilAsync(
        async () =>
        {
            var ledger = await _http.GetFromJsonAsync<Dictionary<string, long>>($"http://127.0.0.1:{_port + process}/ledger");
            return _bookings.Index().All(account => $"{ledger!.GetValueOrDefault($"a{account.Index}")}" == SumUpTo(account.Item));
        },
        Limit, $"the ledger of process {process}");

    private async Task ProgressAsync(Task[] tellers)
    {
        int[] before = [.. _bookings];
        var progress = Waiting.UntilAsync(
            () => Task.FromResult(_bookings.Zip(before).All(pair => pair.First > pair.Second + 40)), Limit);
        await await Task.WhenAny([progress, .. tellers]);
    }

    private async Task<string?> SendAsync(HttpMethod method, string path)
    {
        string? body = null;
        await Waiting.UntilAsync(
            async () => (body = await TrySendAsync(Random.Shared.Next(1, 4), method, path)) is not null, Limit, path);
        return body;
    }

    private async Task<string?> TrySendAsync(int process, HttpMethod method, string path)
    {
        try
        {
            using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{_port + process}/accounts/{path}");
            using var response = await _http.SendAsync(request);
            var isUnavailable = response.StatusCode == HttpStatusCode.ServiceUnavailable;
            return isUnavailable ? null : await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private Task StartAsync(int process)
    {
        string[] arguments =
            [Programs.Sample("Accounts"), "--process", $"{process}", "--port", $"{_port}", "--data", _dynamo.Folder];
        var start = new ProcessStartInfo("dotnet", arguments) { UseShellExecute = false, RedirectStandardOutput = true };
        var started = _processes[process] = Process.Start(start)!;
        started.OutputDataReceived += (_, line) => _log.Enqueue($"{DateTime.UtcNow:T} process {process}: {line.Data}");
        started.BeginOutputReadLine();
        return Waiting.UntilAsync(
            async () => await TrySendAsync(process, HttpMethod.Get, "unused") == "0", Limit, $"process {process}");
    }

    private void Kill(int number)
    {
        using var process = _processes[number];
        _processes.Remove(number);
        process.Kill();
        process.WaitForExit();
    }
}
