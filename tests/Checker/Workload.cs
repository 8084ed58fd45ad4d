using System.Collections.Concurrent;
using Dynamo.Core.Buckets;

namespace Dynamo.Tests.Checker;

/// <summary>The buckets, keys and endpoints that the workers of one run share.</summary>
/// <param name="pause">Waits in the run's own time, virtual or real.</param>
public sealed class Workload(
    History history, IReadOnlyList<IEndpoint> endpoints, Func<TimeSpan, Task> pause, Site? site = null)
{
    public const string Plain = "default";
    public const string LastWrite = "clock";
    public const string Data = "data";

    /// <summary>The bucket whose TTL is switched on and off.</summary>
    public const string Brief = "brief";

    /// <summary>The bucket that is dropped.</summary>
    public const string Scratch = "scratch";
    /// <summary>The linearizable bucket, in the runs that have one.</summary>
    public const string Registers = "registers";

    public const double BriefTtl = 3;
    private int _fresh;

    public History History => history;

    public Site? Site => site;

    public IReadOnlyList<IEndpoint> Endpoints => endpoints;

    /// <summary>The latest quorum of each bucket.</summary>
    public ConcurrentDictionary<string, QuorumRules> Quorums { get; } =
        new((site?.Buckets ?? history.Buckets).ToDictionary(bucket => bucket.Key, bucket => bucket.Value.Quorum));

    /// <summary>Starts every key's name.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Contended keys in each bucket.</summary>
    public int Keys { get; init; } = 4;

    public TimeSpan MaxPause { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The share of requests with PR = R and PW = W.</summary>
    public double StrictShare { get; init; } = 0.6;

    /// <summary>Half of all steps are of this kind.</summary>
    public Step? Focus { get; init; }

    public bool HasSessions { get; init; }

    public bool HasItems { get; init; } = true;

    public bool HasDataTypes { get; init; } = true;

    public bool HasTtls { get; init; } = true;

    public bool IsOver { get; set; }

    public static Dictionary<string, BucketOptions> BucketsOf(Func<BucketOptions> options) => new()
    {
        [Plain] = options(),
        [LastWrite] = options() with { Conflicts = ConflictMode.LastWriteWins },
        [Data] = options(),
        [Brief] = options() with { TtlMs = (long)(BriefTtl * 1000) },
        [Scratch] = options(),
    };

    public Task PauseAsync(TimeSpan time) => pause(time);

    /// <summary>Keys with odd numbers are the items of a collection.</summary>
    public string NameOf(string stem, int number) => $"{Prefix}{stem}{(HasItems && number % 2 == 1 ? '/' : '-')}{number}";

    /// <summary>The key with its kind, which the bucket or the name tells.</summary>
    public static Key KeyOf(string bucket, string name) => new(bucket, name, bucket == LastWrite ? KeyKind.LastWrite
        : Enum.GetValues<KeyKind>().FirstOrDefault(kind => name.Contains($"{kind}", StringComparison.Ordinal)));

    public Key FreshKey(string bucket, KeyKind kind = KeyKind.Siblings) =>
        new(bucket, NameOf($"{site}{(kind == KeyKind.Siblings ? "new" : kind)}", Interlocked.Increment(ref _fresh)), kind);

    /// <summary>Fresh keys whose tokens share their first byte.</summary>
    public Key[] FreshNeighbours(string bucket, int count)
    {
        var first = FreshKey(bucket);
        var others = Enumerable.InfiniteSequence(0, 1).Select(i => new Key(bucket, $"{first.Name.Replace('/', '-')}-{i}"));
        return [first, .. others.Where(key => (key.Stored.Token.Value ^ first.Stored.Token.Value) >> 56 == 0).Take(count - 1)];
    }

    /// <returns>The first operation.</returns>
    public async Task<Operation> SendAsync(IEndpoint endpoint, bool isStrict, params Operation[] operations)
    {
        var quorum = QuorumOf(operations[0].Key, isStrict);
        foreach (var operation in operations) Begin(operation, quorum);
        await endpoint.SendAsync(operations);
        foreach (var operation in operations) history.End(operation);
        foreach (var item in operations[0].Items) (item.End, item.MayBeStale) = (operations[0].End, operations[0].MayBeStale);
        return operations[0];
    }

    public Operation Begin(Operation operation, QuorumRules quorum)
    {
        (operation.Quorum, operation.Site) = (quorum, site);
        return history.Begin(operation);
    }

    /// <summary>All clients update one new key at once through typed buckets, so that most have to try again.</summary>
    public async Task RaceUpdatesAsync(bool isStrict, string bucket = Plain)
    {
        var key = FreshKey(bucket);
        ClientEndpoint[] clients = [.. endpoints.OfType<ClientEndpoint>()];
        await Task.WhenAll([.. clients.Select(client => client.UpdateAsync(key, QuorumOf(key, isStrict), this))]);
        await SendAsync(endpoints[0], isStrict, new Operation(Verb.Get, key));
    }

    /// <summary>All endpoints create one key at once, and then all replace its value at once.</summary>
    public async Task RaceAsync(string bucket = Plain)
    {
        var key = FreshKey(bucket);
        await AllAsync(() => new Operation(Verb.PutIfAbsent, key));
        if (await SendAsync(endpoints[0], false, new Operation(Verb.Get, key)) is not { Shown.Count: > 0 } get) return;
        await AllAsync(() => new Operation(Verb.PutIfUnchanged, key) { Basis = get, Saw = get.Shown });
        if (bucket == Plain && endpoints.Any(endpoint => endpoint.Supports(Verb.PutIfPresent))) await ContendAsync();

        Task AllAsync(Func<Operation> put) => Task.WhenAll([.. endpoints.Select(to => SendAsync(to, false, put()))]);
    }

    private QuorumRules QuorumOf(Key key, bool isStrict)
    {
        var quorum = Quorums[key.Bucket];
        return isStrict ? quorum with { PR = quorum.R, PW = quorum.W } : quorum;
    }

    // Many writers on a key that always has a value.
    private async Task ContendAsync()
    {
        var (key, endpoint) = (FreshKey(Plain), endpoints.First(endpoint => endpoint.Supports(Verb.PutIfPresent)));
        if (_fresh % 8 != 0) return;
        await SendAsync(endpoint, true, new Operation(Verb.Put, key));
        await Task.WhenAll(Enumerable.Range(0, 32).Select(_ => SendAsync(endpoint, true, new Operation(Verb.PutIfPresent, key))));
    }
}
