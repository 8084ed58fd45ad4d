using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Dynamo.Client;
using Dynamo.Core.Errors;

namespace Dynamo.Cluster.Tests;

/// <summary>
/// Requests of a certificate that may write the bucket shop, and of a token that may read it. Each also keeps trying what
/// its grant forbids.
/// </summary>
internal sealed class ConfinedLoad : IAsyncDisposable
{
    public const string ReadPath = "buckets/shop/keys/0-0";
    private const int Writers = 4;

    // An unthrottled load would starve the commands, and the tests that run beside this one.
    private static readonly TimeSpan PutInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan HttpInterval = TimeSpan.FromMilliseconds(200);
    private readonly DynamoClient _client;
    private readonly string _roots;
    private readonly ConcurrentQueue<string> _faults = [];
    private readonly ConcurrentQueue<DynamoKey> _written = [];
    private readonly SemaphoreSlim _caller = new(1);
    private readonly Task _running;
    private volatile bool _isStopped;
    private int _httpRounds;
    private int _port;
    private string _token;

    /// <param name="roots">The file with the CAs that the HTTPS caller trusts.</param>
    public ConfinedLoad(DynamoClient client, string roots, int port, string token)
    {
        _client = client;
        _roots = roots;
        _port = port;
        _token = token;
        _running = RunAsync();
    }

    /// <summary>Uses a new connection, so that the node's current certificate must be trusted.</summary>
    public static async Task<HttpStatusCode> SendAsync(string roots, int port, HttpMethod method, string path, string token = "none")
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.ImportFromPemFile(roots);
        using var handler = new SocketsHttpHandler { UseProxy = false, SslOptions = { CertificateChainPolicy = policy } };
        using var http = new HttpClient(handler);
        using var request = new HttpRequestMessage(method, $"https://127.0.0.1:{port}/{path}");
        request.Headers.Authorization = new("Bearer", token);
        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }

    /// <summary>Waits for some more requests of both kinds.</summary>
    public async Task GoesOnAsync(TimeSpan limit)
    {
        var written = _written.Count;
        var rounds = Volatile.Read(ref _httpRounds);
        await Waiting.UntilAsync(
            () => Task.FromResult(_running.IsCompleted || (_written.Count > written + 100 && Volatile.Read(ref _httpRounds) > rounds + 3)),
            limit);
        if (_running.IsCompleted) await _running;
        Assert.Empty(_faults);
    }

    /// <summary>Gives the HTTPS caller another token or node, between two of its requests.</summary>
    public async Task SwitchAsync(string? token = null, int? port = null)
    {
        await _caller.WaitAsync();
        _token = token ?? _token;
        _port = port ?? _port;
        _caller.Release();
    }

    public async Task StopAndVerifyAsync()
    {
        _isStopped = true;
        await _running;
        Assert.Empty(_faults);
        await Parallel.ForEachAsync(_written, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (key, stop) =>
            Assert.NotEmpty((await _client.GetAsync(key, new RequestSettings { R = 3 }, stop)).Values));
    }

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _caller.Dispose();
    }

    public override string ToString() => $"{_written.Count} puts and {_httpRounds} HTTPS gets, each with a refused write";

    private async Task RunAsync()
    {
        await PutAsync("0-0");
        await Task.WhenAll(Enumerable.Range(1, Writers).Select(WriteAsync).Append(ReadAsync()));
    }

    private async Task WriteAsync(int writer)
    {
        using var pace = new PeriodicTimer(PutInterval);
        for (var i = 0; !_isStopped && await pace.WaitForNextTickAsync(); i++) await PutAsync($"{writer}-{i}");
    }

    private async Task PutAsync(string name)
    {
        var key = new DynamoKey(name, "shop");
        var put = await _client.TryPutAsync(key, new byte[1], DynamoContext.None);
        if (put.IsDone) _written.Enqueue(key);
        else _faults.Enqueue($"the put of {name}: {put.Error?.Message}");
        var forbidden = await _client.TryPutAsync(new(name, "billing"), new byte[1], DynamoContext.None);
        if (forbidden.Error?.Code != FailureCodes.Forbidden) _faults.Enqueue($"a forbidden put: {forbidden.Error?.Message ?? "done"}");
    }

    private async Task ReadAsync()
    {
        using var pace = new PeriodicTimer(HttpInterval);
        while (!_isStopped && await pace.WaitForNextTickAsync())
        {
            await _caller.WaitAsync();
            try
            {
                var read = await SendAsync(_roots, _port, HttpMethod.Get, ReadPath, _token);
                var write = await SendAsync(_roots, _port, HttpMethod.Put, ReadPath, _token);
                if (read != HttpStatusCode.OK || write != HttpStatusCode.Forbidden) _faults.Enqueue($"HTTPS: get {read}, put {write}");
                Interlocked.Increment(ref _httpRounds);
            }
            finally
            {
                _caller.Release();
            }
        }
    }
}
