using System.Collections.Concurrent;
using Dynamo.Client;
using Dynamo.Client.Typed;

namespace Dynamo.Tests.Checker;

/// <summary>Callers that book debits on a few wallets, and wait out each failure in one call.</summary>
/// <param name="clients">The callers share them.</param>
/// <param name="pause">Waits in the run's own time, virtual or real.</param>
public sealed class WalletUsers(IReadOnlyList<IDynamoClient> clients, Func<TimeSpan, Task> pause)
{
    /// <summary>Make it linearizable first.</summary>
    public const string Bucket = "wallets";

    private const int Callers = 24;
    private const int Wallets = 3;
    private const long Credit = 1_000_000;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(400);
    private static readonly TimeSpan LongestOutage = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<(string User, string Id), long> _booked = [];
    private readonly ConcurrentQueue<Violation> _found = [];
    private int _recognised;
    private volatile bool _isOver;

    public int Booked => _booked.Count;

    /// <summary>The debits whose first call has found that a put without a response had applied them.</summary>
    public int Recognised => _recognised;

    public async Task FundAsync()
    {
        for (var i = 0; i < Wallets; i++) await BookAsync(clients[0], $"u{i}", "credit", Credit);
    }

    /// <summary>Ends after <see cref="Stop"/>, once each caller knows the outcome of its last debit.</summary>
    public Task RunAsync() => Task.WhenAll([.. Enumerable.Range(0, Callers).Select(CallAsync)]);

    public void Stop() => _isOver = true;

    /// <summary>Call once the faults are over.</summary>
    public async Task<IReadOnlyList<Violation>> CheckAsync()
    {
        foreach (var booked in _booked.GroupBy(entry => entry.Key.User))
        {
            var wallet = (await WalletsOf(clients[0]).GetAsync(booked.Key)).Value!;
            var told = (Cents: booked.Sum(entry => entry.Value), Operations: booked.LongCount());
            var held = (wallet.Cents, Operations: wallet.Log!.Count);
            if (held != told) Report($"{booked.Key}: cents and operations are {told} by its callers, and {held} in it");
        }
        return [.. _found];
    }

    private static DynamoBucket<Wallet> WalletsOf(IDynamoClient client) =>
        client.Bucket(Bucket, DynamoCodec.Document<Wallet>());

    private async Task CallAsync(int caller)
    {
        var client = clients[caller % clients.Count];
        await pause(Pause * caller / Callers);
        for (var number = 1; !_isOver; number++)
        {
            var cents = number % 7 == 0 ? 2 * Credit : 1 + caller;
            await BookAsync(client, $"u{(caller + number) % Wallets}", $"debit-{caller}-{number}", -cents);
            await pause(Pause);
        }
    }

    private async Task BookAsync(IDynamoClient client, string user, string id, long cents)
    {
        var lines = client.Bucket(LedgerUsers.Lines, DynamoCodec.Document<long>());
        var ledger = WalletsOf(client).Ledger(user, lines, wallet => wallet.Log, (wallet, log) => wallet with { Log = log });
        var update = await DynamoResult.OfAsync(ledger.UpdateOnceAsync(
            id, wallet => (wallet?.Cents ?? 0) + cents >= 0, wallet => (new Wallet((wallet?.Cents ?? 0) + cents), cents),
            line => line == cents, LongestOutage));
        if (!update.IsDone) Report($"{id} of {user} has failed: {update.Error.Message}");
        if (update.Value is not { Status: not OperationStatus.Refused and var status }) return;
        if (status == OperationStatus.AlreadyApplied) Interlocked.Increment(ref _recognised);
        _booked[(user, id)] = cents;
    }

    private void Report(string text) => _found.Enqueue(new(Rule.UpdatesApplyOnce, text));

    private sealed record Wallet(long Cents, OperationLog? Log = null);
}
