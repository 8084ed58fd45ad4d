namespace Dynamo.Tests.Checker;

/// <summary>Contends with the other workers for a few keys of the linearizable bucket, by every kind of request.</summary>
public sealed class RegisterWorker(Workload workload, int number, Random steps)
{
    private const int Lanes = 2;

    // The search for an order grows with a key's unknown outcomes, so a key is left after this many writes.
    private const int WritesPerKey = 24;

    private readonly IEndpoint _endpoint = workload.Endpoints[number % workload.Endpoints.Count];
    private readonly List<Operation> _reads = [];
    private Random _random = new(0);

    /// <summary>Tombstones may be reaped, and values expire, while the worker is away from a key.</summary>
    public TimeSpan MaxPause { get; init; } = workload.MaxPause;

    private bool RequiresLinearizable => number % 3 == 0;

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            // The draws within a step depend on its responses, and must not shift the later steps.
            _random = new Random(steps.Next());
            await workload.PauseAsync(MaxPause * _random.NextDouble() * _random.NextDouble());
            var key = ContendedKey();
            await (_random.Next(16) switch
            {
                0 or 1 or 2 => ReadAndWriteAsync(key, Verb.PutIfUnchanged),
                3 or 4 => SendAsync(WriteOf(Verb.PutIfAbsent, key)),
                5 => ReadAndWriteAsync(key, Verb.DeleteIfUnchanged),
                6 => ReadAndWriteAsync(key, OneIn(2) ? Verb.Put : Verb.Delete),
                7 => SendAsync(WriteOf(Any(Verb.Put, Verb.Overwrite, Verb.Remove), key)),
                8 => ClaimAndDeleteAsync(),
                9 => WriteWithOldContextAsync(),
                10 when OneIn(2) => workload.RaceAsync(Workload.Registers),
                10 => workload.RaceUpdatesAsync(isStrict: true, Workload.Registers),
                12 when OneIn(4) => ClaimInOrdinaryBucketAsync(),
                11 when OneIn(4) => SendAsync(new Operation(Verb.List, new Key(Workload.Registers, ""))),
                11 when key.Sort is not null =>
                    SendAsync(new Operation(Verb.Query, new Key(Workload.Registers, "")) { Selection = new(key.Collection) }),
                _ => GetAsync(key),
            });
        }
    }

    private async Task ReadAndWriteAsync(Key key, Verb verb)
    {
        var get = await GetAsync(key);
        // HTTP's If-Match never holds on an absent key.
        if (get.IsOk && (get.Shown.Count > 0 || (verb == Verb.PutIfUnchanged && _endpoint is ClientEndpoint)))
            await SendAsync(WriteOf(verb, key, get));
    }

    // Nobody else writes the key, so its tombstone can be reaped before the old context is used.
    private async Task ClaimAndDeleteAsync()
    {
        var key = workload.FreshKey(Workload.Registers);
        await SendAsync(WriteOf(Verb.PutIfAbsent, key));
        await ReadAndWriteAsync(key, Verb.DeleteIfUnchanged);
    }

    // The get shows whether the refused claim has written anything.
    private async Task ClaimInOrdinaryBucketAsync()
    {
        var key = workload.FreshKey(Workload.Plain);
        await SendAsync(new Operation(Verb.PutIfAbsent, key) { RequiresLinearizable = true });
        await SendAsync(new Operation(Verb.Get, key));
    }

    private async Task WriteWithOldContextAsync()
    {
        if (_reads.Count == 0) return;
        var get = _reads[_random.Next(_reads.Count)];
        await SendAsync(WriteOf(OneIn(2) ? Verb.PutIfUnchanged : Verb.DeleteIfUnchanged, get.Key, get));
        await GetAsync(get.Key);
    }

    private async Task<Operation> GetAsync(Key key)
    {
        var get = new Operation(Verb.Get, key) { AllowsStale = OneIn(8), RequiresLinearizable = RequiresLinearizable };
        await SendAsync(get);
        if (get is { IsOk: true, Shown.Count: > 0 }) _reads.Add(get);
        return get;
    }

    private Operation WriteOf(Verb verb, Key key, Operation? get = null) => new(verb, key)
    {
        Basis = get,
        RequiresLinearizable = RequiresLinearizable,
        Saw = get?.Shown ?? [],
        Ttl = workload.HasTtls && verb is Verb.PutIfAbsent or Verb.PutIfUnchanged && OneIn(4) ? 1 : null,
    };

    private Key ContendedKey()
    {
        var lane = _random.Next(Lanes);
        return Enumerable.Range(0, int.MaxValue)
            .Select(i => new Key(Workload.Registers, workload.NameOf("key", (Lanes * i) + lane)))
            .First(key => workload.History.WritesOf(key) < WritesPerKey);
    }

    private Task<Operation> SendAsync(Operation operation) => workload.SendAsync(_endpoint, isStrict: true, operation);

    private bool OneIn(int chances) => _random.Next(chances) == 0;

    private T Any<T>(params T[] choices) => choices[_random.Next(choices.Length)];
}
