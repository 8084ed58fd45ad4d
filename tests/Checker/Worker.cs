using Dynamo.Client;

namespace Dynamo.Tests.Checker;

/// <summary>A short sequence of requests, as an application would make it.</summary>
public enum Step
{
    Modify, Delete, Overwrite, Lock, LastWrite, Expire, OwnData, SharedData, Scratch, Batch, Race, List, Export, Query,
    Bulk, TypedUpdate,
}

/// <summary>Makes random requests of every kind through one endpoint.</summary>
public sealed class Worker(Workload workload, int number, Random steps)
{
    private const int MaxPadding = 300 << 10;
    private const double Day = 24 * 3600;
    private static readonly KeyKind[] DataKinds = [.. Values.Fields, KeyKind.Map];

    // Races and listings take many messages, so they are rarer. An export runs only as a focus: HTTP has none.
    private static readonly Step[] Mix =
    [
        .. Enum.GetValues<Step>().SelectMany(step => Enumerable.Repeat(step, step switch
        {
            Step.Export => 0,
            Step.Race or Step.List or Step.Bulk or Step.TypedUpdate => 1,
            Step.Modify or Step.OwnData or Step.LastWrite => 6,
            _ => 3,
        })),
    ];

    private readonly IEndpoint _endpoint = workload.Endpoints[number % workload.Endpoints.Count];
    private readonly bool _writesLarge = steps.Next(6) == 0 && number % 16 < 4;
    private readonly Dictionary<Key, HashSet<int>> _seenInSession = [];
    private readonly Queue<Operation> _readsBeforeDeletes = [];
    private Random _random = new(0);
    private Key? _own;
    private bool _isStrict;

    // A client endpoint has one session, which belongs to its first worker.
    private bool HasSession => workload.HasSessions && _endpoint is ClientEndpoint && number < workload.Endpoints.Count;

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            // The draws within a step depend on its responses, and must not shift the later steps.
            _random = new Random(steps.Next());
            await workload.PauseAsync(workload.MaxPause * _random.NextDouble());
            _isStrict = _random.NextDouble() < workload.StrictShare;
            if (HasSession && OneIn(2)) await InSessionAsync(KeyOf(Workload.Plain));
            else await TakeAsync(workload.Focus is { } focus && OneIn(2) ? focus : Any(Mix));
        }
    }

    private Task TakeAsync(Step step) => step switch
    {
        Step.OwnData or Step.SharedData when !workload.HasDataTypes => TakeAsync(Step.Modify),
        Step.Expire when !workload.HasTtls => TakeAsync(Step.Modify),
        Step.Modify when _readsBeforeDeletes.Count > 0 && OneIn(12) => PutWithOldContextAsync(_readsBeforeDeletes.Dequeue()),
        Step.Modify => ModifyAsync(KeyOf(Workload.Plain), Any(Verb.Put, Verb.Put, Verb.PutIfUnchanged)),
        Step.Delete => ModifyAsync(KeyOf(Workload.Plain, keys: 3 * workload.Keys), Any(Verb.Delete, Verb.DeleteIfUnchanged)),
        Step.Overwrite => WriteAndReadAsync(KeyOf(Workload.Plain, "over"), Any(Verb.Overwrite, Verb.PutIfPresent, Verb.Remove)),
        Step.Lock => LockAsync(KeyOf(Workload.Plain, "lock")),
        Step.LastWrite => WriteAndReadAsync(
            KeyOf(Workload.LastWrite, keys: 2 * workload.Keys) with { Kind = KeyKind.LastWrite }, OneIn(8) ? Verb.Remove : Verb.Put),
        Step.Expire when workload.HasDataTypes && OneIn(4) => KeepTtlAsync(workload.FreshKey(Workload.Data, KeyKind.Counter)),
        Step.Expire when workload.HasDataTypes && OneIn(4) =>
            RenewAsync(workload.FreshKey(Workload.Data, Any(KeyKind.Counter, KeyKind.Set))),
        Step.Expire => ModifyAsync(KeyOf(Workload.Brief), Verb.Put, Any<double?>(null, null, Workload.BriefTtl, Day, double.PositiveInfinity)),
        Step.OwnData => UpdateAsync(OwnDataKey(), mayDelete: true),
        Step.SharedData => UpdateAsync(SharedDataKey(Any(DataKinds)), mayDelete: OneIn(4)),
        Step.Scratch => SendAsync(new Operation(Verb.Put, workload.FreshKey(Workload.Scratch))),
        Step.Batch => BatchAsync(),
        Step.Bulk => BulkAsync(),
        Step.TypedUpdate => workload.RaceUpdatesAsync(_isStrict),
        Step.Query => QueryAsync(),
        Step.Race => workload.RaceAsync(),
        _ => SendAsync(new Operation(Verb.List, new Key(Any([.. workload.History.Buckets.Keys]), ""))
        {
            SpansBuckets = step == Step.Export,
        }),
    };

    // Usually a get and then a write with its context, sometimes a blind put.
    private async Task ModifyAsync(Key key, Verb verb, double? ttl = null)
    {
        var get = OneIn(5) ? null : await GetAsync(key);
        if (get is { IsOk: false }) return;
        var write = await SendAsync(WriteOf(get is { Shown.Count: > 0 } ? verb : Verb.Put, key, get, ttl));
        if (write is { IsDelete: true, IsOk: true }) _readsBeforeDeletes.Enqueue(get!);
    }

    // The tombstone may have been reaped by now.
    private async Task PutWithOldContextAsync(Operation get) => await SendAsync(WriteOf(Verb.PutIfUnchanged, get.Key, get));

    private async Task WriteAndReadAsync(Key key, Verb verb)
    {
        await SendAsync(WriteOf(_endpoint.Supports(verb) ? verb : Verb.Overwrite, key));
        await GetAsync(key);
    }

    private async Task LockAsync(Key key)
    {
        if (await SendAsync(WriteOf(Verb.PutIfAbsent, key)) is { Ending: Ending.Denied }
            && await GetAsync(key) is { Shown.Count: > 0 } get)
            await SendAsync(WriteOf(Verb.Delete, key, get));
    }

    private async Task UpdateAsync(Key key, bool mayDelete)
    {
        await SendAsync(new Operation(Verb.Update, key));
        if (await GetAsync(key) is not { Shown.Count: > 0 } get || OneIn(2)) return;
        if (key.Kind is KeyKind.Set or KeyKind.Flag or KeyKind.Map && OneIn(2))
            await SendAsync(new Operation(Verb.Retract, key) { Saw = [get.Shown[^1]] });
        else if (mayDelete) await SendAsync(OneIn(2) ? WriteOf(Verb.Delete, key, get) : WriteOf(Verb.Remove, key));
    }

    private async Task KeepTtlAsync(Key key)
    {
        foreach (var days in new[] { 1, 3, 3 })
            await SendAsync(new Operation(Verb.Update, key) { Ttl = days * Day, KeepsTtl = true });
        await GetAsync(key);
    }

    // The get falls on either side of each update's expiry.
    private async Task RenewAsync(Key key)
    {
        foreach (var maxPause in new[] { 0.7 * Workload.BriefTtl, 1.6 * Workload.BriefTtl })
        {
            await SendAsync(new Operation(Verb.Update, key) { Ttl = Workload.BriefTtl });
            if (!workload.IsOver) await workload.PauseAsync(TimeSpan.FromSeconds(maxPause * _random.NextDouble()));
        }
        await GetAsync(key);
    }

    private async Task BatchAsync()
    {
        Operation[] gets =
        [
            .. Enumerable.Range(0, _random.Next(2, 6)).Select(_ => KeyOf(Workload.Plain)).Distinct()
                .Select(key => new Operation(Verb.Get, key) { IsInBatch = true }),
        ];
        await SendAsync(gets);
        await SendAsync([.. gets.Select(get => WriteOf(Verb.Put, get.Key, get))]);
    }

    private async Task BulkAsync()
    {
        if (_endpoint is not ClientEndpoint) return;
        // Keys in one partition are written as pages.
        Key[] keys = OneIn(2) ? workload.FreshNeighbours(Workload.Plain, 3)
            : [workload.FreshKey(Workload.Plain), workload.FreshKey(Workload.Plain)];
        var bulk = workload.SendAsync(_endpoint, _isStrict,
        [
            .. keys.Concat(_random.GetItems(keys, 3))
                .Select((key, i) => new Operation(i >= keys.Length && OneIn(3) ? Verb.Remove : Verb.Overwrite, key)
                {
                    IsInBulk = true,
                }),
        ]);
        if (OneIn(4)) await workload.SendAsync(Any([.. workload.Endpoints]), _isStrict, new Operation(Verb.Put, keys[0]));
        await bulk;
        foreach (var key in keys) await GetAsync(key);
    }

    // Bounds are sort keys in use, which is where an error by one shows. An item's context serves a write like a get's.
    private async Task QueryAsync()
    {
        if (workload.History.Items is not [_, ..] items) return;
        var item = OneIn(2) ? new Key(Workload.Plain, workload.NameOf("key", 1)) : Any(items);
        var sorts = items.Where(other => other.Collection == item.Collection).Select(other => other.Sort).Append(item.Sort)
            .ToArray();
        string?[] bounds = [.. _random.GetItems(sorts, 2).Order(StringComparer.Ordinal)];
        var query = await SendAsync(new Operation(Verb.Query, new Key(item.Bucket, ""))
        {
            Selection = new(
                item.Collection, OneIn(3) ? bounds[0] : null, OneIn(3) ? bounds[1] : null, OneIn(2), Any(1, 2, 100, 100)),
            AllowsStale = OneIn(8),
        });
        if (query is { IsOk: true, Items: [var first, ..] } && first.Key == KeyOf(Workload.Plain))
            await SendAsync(WriteOf(Verb.Put, first.Key, first));
    }

    private async Task InSessionAsync(Key key)
    {
        var seen = _seenInSession.GetValueOrDefault(key) ?? (_seenInSession[key] = []);
        var verb = OneIn(2) ? Verb.Get : seen.Count > 0 && OneIn(6) ? Verb.Delete : Verb.Put;
        var done = await SendAsync(new Operation(verb, key) { Session = number, Saw = verb == Verb.Get ? [] : [.. seen] });
        if (done.IsOk) seen.UnionWith(done.IsWrite ? [done.Number] : done.Shown);
    }

    private Operation WriteOf(Verb verb, Key key, Operation? get = null, double? ttl = null) => new(verb, key)
    {
        Basis = get is { IsOk: true } ? get : null,
        Saw = get?.Shown ?? [],
        Ttl = ttl,
        IsInBatch = get is { IsInBatch: true },
        Padding = _writesLarge && OneIn(16) ? _random.Next(MaxPadding) : 0,
    };

    private Key KeyOf(string bucket, string name = "key", int? keys = null) =>
        new(bucket, workload.NameOf(name, _random.Next(keys ?? workload.Keys)));

    // With one writer, no concurrent update can excuse a value that returns.
    private Key OwnDataKey() =>
        _own = _own is null || workload.History.WritesOf(_own) > 4 ? workload.FreshKey(Workload.Data, Any(DataKinds)) : _own;

    private Key SharedDataKey(KeyKind kind) => Enumerable.Range(0, int.MaxValue)
        .Select(i => new Key(Workload.Data, workload.NameOf($"shared-{kind}", i + (int)kind), kind))
        .First(key => workload.History.WritesOf(key) < Values.MaxUpdates / 2);

    private Task<Operation> GetAsync(Key key) => SendAsync(new Operation(Verb.Get, key) { AllowsStale = OneIn(8) });

    private Task<Operation> SendAsync(params Operation[] operations)
    {
        if (workload.Site is not null && OneIn(8)) operations[0].WaitFor = Any(DatacenterWait.One, DatacenterWait.All);
        return workload.SendAsync(_endpoint, _isStrict, operations);
    }

    private bool OneIn(int chances) => _random.Next(chances) == 0;

    private T Any<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
