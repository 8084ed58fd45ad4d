using System.Diagnostics;
using Dynamo.Bench.Compare;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Strains;

/// <summary>Another client puts and gets values of 1 MiB: four requests are in flight all the time.</summary>
internal sealed class LargeValues() : Strain("large-values", "gets and puts of 1 MiB by another client")
{
    private const int InFlight = 4;
    private readonly byte[] _value = new byte[1 << 20];
    private readonly Stopwatch _clock = new();
    private CancellationTokenSource _end = new();
    private Task _asking = Task.CompletedTask;
    private int _answered;

    public override async Task BeginAsync(Peer nodes)
    {
        var client = await DynamoClient.ConnectAsync([.. nodes.Addresses]);
        _end = new CancellationTokenSource();
        _answered = 0;
        _clock.Restart();
        _asking = AskAsync(client, _end.Token);
    }

    public override string Achieved => $"{_answered / _clock.Elapsed.TotalSeconds:0}/s";

    public override async Task EndAsync(Peer nodes)
    {
        await _end.CancelAsync();
        await _asking;
    }

    private async Task AskAsync(DynamoClient client, CancellationToken end)
    {
        await using (client) await Task.WhenAll(Enumerable.Range(0, InFlight).Select(i => TakeTurnsAsync(client, $"large:{i}", end)));
    }

    // A failed request is followed by the next: a strain may be too much for the nodes.
    private async Task TakeTurnsAsync(DynamoClient client, DynamoKey key, CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            var get = await client.TryGetAsync(key, cancellation: CancellationToken.None);
            if (!get.IsDone) continue;
            var put = await client.TryPutAsync(key, _value, get.Value.Context, cancellation: CancellationToken.None);
            Interlocked.Add(ref _answered, put.IsDone ? 2 : 1);
        }
    }
}
