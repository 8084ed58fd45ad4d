using Dynamo.Client;
using Dynamo.Client.Typed;

namespace Dynamo.Tests.Checker;

/// <summary>
/// Books on a few wallets with ledgers, repeats ids at any time, and audits the ledgers meanwhile. A call may fail, and
/// one of a killed instance never ends.
/// </summary>
/// <remarks>Each call retries for the given time.</remarks>
public sealed class LedgerUsers(Tally tally, int wallets, TimeSpan retryFor, int seed = 1)
{
    /// <summary>Make it linearizable first.</summary>
    public const string Bucket = "accounts";

    public const string Lines = "lines";

    private const int CallersPerInstance = 8;

    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly List<Request> _requests = [];
    private readonly Dictionary<string, int> _lastNumbers = [];
    private readonly List<Violation> _found = [];
    private int _booked;

    /// <summary>The requests that were acknowledged.</summary>
    public int Booked => _booked;

    /// <summary>The callers of one instance. They also end with its client.</summary>
    public Task RunAsync(IDynamoClient instance, Func<Task> pause, Func<bool> isOver) =>
        Task.WhenAll([.. Enumerable.Range(0, CallersPerInstance).Select(async _ =>
        {
            try
            {
                while (!isOver())
                {
                    await CallAsync(instance, closes: false);
                    await pause();
                }
            }
            catch (Exception e) when (e is ObjectDisposedException or OperationCanceledException)
            {
                // The instance was killed.
            }
        })]);

    /// <summary>One random call.</summary>
    public Task CallAsync(IDynamoClient client, bool closes)
    {
        Func<Task> call;
        lock (_gate)
        {
            var (user, draw) = ($"u{_random.Next(wallets)}", _random.Next(100));
            // An audit reads the whole ledger, so a long run makes fewer.
            if (_random.Next(8 + (_requests.Count / 20)) == 0) call = () => TryAuditAsync(client, user);
            else if (closes && draw >= 97) call = () => CloseAsync(client, user);
            else if (draw >= 40 || _requests.Count == 0) call = Booking(client, NewRequest(user));
            else call = Booking(client, EarlierRequest(among: draw < 30 ? 3 : int.MaxValue));
        }
        return call();
    }

    /// <summary>Call once the faults are over, and no call runs. It repeats the oldest ids, and settles the failed calls.</summary>
    public async Task<IReadOnlyList<Violation>> CheckAsync(IDynamoClient client)
    {
        foreach (var request in _requests.Take(100).Union(_requests.Where(request => request.Open > 0)))
        {
            if (!await BookAsync(client, request)) Report($"the outcome of {request.Id} stays unknown");
        }
        foreach (var (user, requests) in _requests.GroupBy(request => request.User).Select(group => (group.Key, group)))
        {
            var lines = await TryAuditAsync(client, user) ?? [];
            var wallet = await WalletOfAsync(client, user);
            var booked = requests.Where(request => request.Line is not null).ToArray();
            var told = (Cents: booked.Sum(request => request.Cents), Operations: (long)booked.Length);
            var listed = (Cents: lines.Values.Sum(line => line.Cents), Operations: (long)lines.Count);
            var held = (Cents: wallet?.Log?.IsClosed == true ? told.Cents : wallet?.Cents ?? 0, Operations: wallet?.Log?.Count ?? 0);
            if (tally.Judges(Rule.LedgersAgree) && (held != told || listed != told))
                Report($"{user}: cents and operations are {told} by its callers, {held} in it, and {listed} in its ledger");
        }
        return _found;
    }

    // A key, its item, and a key that reads like that item. Each has the same ids, so they must not share lines.
    private static DynamoLedger<Wallet, Line> LedgerOf(IDynamoClient client, string user)
    {
        var documents = client.Bucket(Bucket, DynamoCodec.Document<Wallet>());
        var lines = client.Bucket(Lines, DynamoCodec.Document<Line>());
        return user == "u1"
            ? documents.Collection("u0").Ledger("u1", lines, w => w.Log, (w, log) => w with { Log = log })
            : documents.Ledger(user == "u2" ? "u0/u1" : user, lines, w => w.Log, (w, log) => w with { Log = log });
    }

    private static async Task<Wallet?> WalletOfAsync(IDynamoClient client, string user)
    {
        var ledger = LedgerOf(client, user);
        return (await ledger.Documents.GetAsync(ledger.Key)).Value;
    }

    private Request NewRequest(string user)
    {
        var number = _lastNumbers[user] = _lastNumbers.GetValueOrDefault(user) + 1;
        _requests.Add(new(user, $"booking-{number}", cents: _random.Next(-40, 60)));
        return _requests[^1];
    }

    private Request EarlierRequest(int among) => _requests[^_random.Next(1, 1 + Math.Min(among, _requests.Count))];

    private Func<Task> Booking(IDynamoClient client, Request request) => () => BookAsync(client, request);

    /// <returns>False: the call has failed.</returns>
    private async Task<bool> BookAsync(IDynamoClient client, Request request)
    {
        var (wasBooked, cents) = (request.Line is not null, request.Cents);
        lock (_gate) request.Open++;
        var (outcome, error) = await DynamoResult.OfAsync(LedgerOf(client, request.User).UpdateOnceAsync(
            request.Id, Allows, wallet => (new Wallet(CentsOf(wallet) + cents), new Line(cents, CentsOf(wallet) + cents)),
            line => line.Cents == cents, retryFor));
        if (error is { IsTransient: false }) Report($"{request.Id} has failed for good: {error.Message}");
        if (outcome is null) return false;
        lock (_gate)
        {
            request.Open--;
            if (outcome.Status == OperationStatus.Applied && ++request.Applications > 1) Report($"{request.Id} was applied twice");
            if (wasBooked && outcome.Status != OperationStatus.AlreadyApplied)
                Report($"the repetition of {request.Id} was {outcome.Status}");
            if (!outcome.HasLine) return true;
            if (request.Line is null) _booked++;
            if ((request.Line ??= outcome.Line) != outcome.Line) Report($"{request.Id} has two lines");
        }
        return true;

        static long CentsOf(Wallet? wallet) => wallet?.Cents ?? 0;

        bool Allows(Wallet? wallet)
        {
            if (wasBooked) Report($"the repetition of {request.Id} has tested its condition");
            return CentsOf(wallet) + cents >= 0;
        }
    }

    private async Task CloseAsync(IDynamoClient client, string user)
    {
        try
        {
            await LedgerOf(client, user).CloseAsync(_ => true, new Wallet(0), TimeSpan.Zero);
        }
        catch (DynamoException e)
        {
            // The check accepts a wallet that is open or closed.
            if (!e.IsTransient) Report($"the closing of {user} has failed for good: {e.Message}");
        }
    }

    /// <returns>Null: the read has failed.</returns>
    private async Task<Dictionary<string, Line>?> TryAuditAsync(IDynamoClient client, string user)
    {
        var (lines, error) = await DynamoResult.OfAsync(AuditAsync(client, user));
        if (error is DynamoBadRequestException) Report($"the ledger of {user} cannot be read: {error.Message}");
        return lines;
    }

    private async Task<Dictionary<string, Line>> AuditAsync(IDynamoClient client, string user)
    {
        Request[] booked;
        lock (_gate) booked = [.. _requests.Where(request => request.User == user && request.Line is not null)];
        var count = (await WalletOfAsync(client, user))?.Log?.Count ?? 0;
        Dictionary<string, Line> lines = [];
        await foreach (var line in LedgerOf(client, user).ReadAsync())
        {
            if (!lines.TryAdd(line.Id, line.Value)) Report($"the ledger of {user} shows {line.Id} twice");
        }
        if (lines.Count < count) Report($"the ledger of {user} has {lines.Count} lines after {count} operations");
        var countAfter = (await WalletOfAsync(client, user))?.Log?.Count ?? 0;
        if (lines.Count > countAfter) Report($"the ledger of {user} has {lines.Count} lines of only {countAfter} operations");
        foreach (var request in booked.Where(request => lines.GetValueOrDefault(request.Id) != request.Line))
            Report($"the ledger of {user} lacks the line of {request.Id}");
        return lines;
    }

    private void Report(string text)
    {
        lock (_gate) _found.Add(new(Rule.LedgersAgree, text));
    }

    private sealed record Wallet(long Cents, OperationLog? Log = null);

    private sealed record Line(long Cents, long Balance);

    private sealed class Request(string user, string id, long cents)
    {
        public string User => user;

        public string Id => id;

        public long Cents => cents;

        /// <summary>The calls that have not ended with a result.</summary>
        public int Open { get; set; }

        public int Applications { get; set; }

        /// <summary>Null: no call has acknowledged it.</summary>
        public Line? Line { get; set; }
    }
}
