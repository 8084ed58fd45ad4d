using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Access;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Tests.Checker;

/// <summary>
/// An application with a confined credential, which tries every kind of request on buckets inside and outside its grants.
/// An administrator changes the grants between its requests.
/// </summary>
/// <param name="confined">Has the <see cref="Credential"/>.</param>
/// <param name="owner">Is not confined.</param>
public sealed class Tenant(
    Workload workload, DynamoClient confined, DynamoClient owner, DynamoAdmin admin, Func<NodeAddress> contact, Random random)
{
    public const string Issuer = "ca", Name = "tenant", Credential = $"cert:{Issuer}/{Name}";

    private const int Kinds = 8;
    private const string Named = "tenant", Prefixed = "team.a", Foreign = "tenant2";
    public static readonly IReadOnlyList<string> Buckets = [Named, Prefixed, Foreign];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    // The bounds of each right over all nodes. They differ while the last command has not reached every node.
    private readonly Dictionary<string, (AccessRight Min, AccessRight Max)> _rights = [];
    private readonly List<DynamoKey> _forbiddenWrites = [];
    private readonly List<Violation> _found = [];
    private int _requests;

    /// <summary>Of the feeds of its buckets.</summary>
    public TimeSpan Retention { get; init; } = TimeSpan.FromHours(1);

    public IEnumerable<Violation> Violations => _found.Take(3);

    /// <summary>Call before the faults begin.</summary>
    public async Task SetUpAsync()
    {
        foreach (var bucket in Buckets)
        {
            await admin.SetFeedAsync(contact(), bucket, Retention, Timeout);
            await owner.PutAsync(new("k", bucket), new byte[1], DynamoContext.None);
        }
        await SetAsync(Named, AccessRight.Write);
        await SetAsync(Prefixed, AccessRight.Read);
    }

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            await TryAllAsync();
            await SetAsync(random.Next(2) == 0 ? Named : Prefixed, (AccessRight)random.Next(3));
        }
    }

    /// <summary>Call once the replicas have converged.</summary>
    public async Task CheckAsync()
    {
        foreach (var key in _forbiddenWrites)
            Judge(!(await owner.GetAsync(key)).Context.IsNone, $"{key} was written without a grant");
    }

    /// <summary>A restored cluster confines the tenant too.</summary>
    /// <param name="restored">A client of that cluster with the <see cref="Credential"/>.</param>
    public async Task CheckRestoredAsync(DynamoClient restored)
    {
        var get = await DynamoResult.OfAsync(restored.GetAsync(new("k", Foreign)));
        Judge(get.Error?.Code != FailureCodes.Forbidden, $"a restored cluster does not forbid a get in {Foreign}: {get.Error?.Message}");
    }

    private async Task SetAsync(string bucket, AccessRight right)
    {
        var (min, max) = _rights.GetValueOrDefault(bucket);
        _rights[bucket] = (right < min ? right : min, right > max ? right : max);
        var grant = bucket == Named
            ? new Grant(Credential, right, Named) : new(Credential, right, "team.", GrantScope.Prefix);
        if (await DynamoResult.OfAsync(admin.GrantAsync(contact(), grant, Timeout)) is { IsDone: true, Value.Unreached: [] })
            _rights[bucket] = (right, right);
    }

    // At once, so that allowed and forbidden requests share their batches.
    private Task TryAllAsync() => Task.WhenAll(
    [
        .. Enumerable.Range(0, Kinds).Select(_ => TryAsync(Buckets[random.Next(Buckets.Count)])),
        ListNamesAsync(), workload.PauseAsync(TimeSpan.FromSeconds(1)),
    ]);

    private async Task TryAsync(string bucket)
    {
        var key = new DynamoKey($"{workload.Prefix}k{++_requests}", bucket);
        var (min, max) = _rights.GetValueOrDefault(bucket);
        var (verb, needed, request) = Send(key);
        if (needed == AccessRight.Write && max < needed) _forbiddenWrites.Add(key);
        try
        {
            await request;
            Judge(max < needed, $"a {verb} in {bucket} succeeds with the right {max}");
        }
        catch (DynamoException e)
        {
            if (e.Code == FailureCodes.Forbidden)
                Judge(min >= needed, $"a {verb} is refused with the right {min}: {e.Message}");
        }
    }

    // Each kind once per round. Concurrent watches of one client would leave the simulation's thread.
    private (string Verb, AccessRight Needed, Task Request) Send(DynamoKey key) => (_requests % Kinds) switch
    {
        0 => ("get", AccessRight.Read, confined.GetAsync(new("k", key.Bucket))),
        1 => ("query", AccessRight.Read, confined.QueryPageAsync(new(key))),
        2 => ("listing", AccessRight.Read, confined.ListPageAsync(key.Bucket, default, "", max: 1)),
        3 => ("watch", AccessRight.Read, confined.WatchAsync(new(key.Bucket)).FirstAsync().AsTask()),
        4 => ("put", AccessRight.Write, confined.PutAsync(key, new byte[1], DynamoContext.None)),
        5 => ("conditional put", AccessRight.Write, confined.PutIfAbsentAsync(key, new byte[1])),
        6 => ("overwrite", AccessRight.Write, confined.OverwriteAsync(key, new byte[1])),
        _ => ("counter update", AccessRight.Write, confined.ApplyAsync(key, DynamoUpdate.Increment())),
    };

    private async Task ListNamesAsync()
    {
        if (await DynamoResult.OfAsync(confined.ListBucketsAsync().ToListAsync().AsTask()) is not { IsDone: true } names)
            return;
        foreach (var name in names.Value)
            Judge(_rights.GetValueOrDefault(name).Max == AccessRight.None, $"a listing names the bucket {name}");
        // The client keeps its directory for a while, so only a bucket that was never granted is certain to be hidden.
        // Every client may know the options of its site's index entries.
        var directory = await confined.FirstSiteAsync(CancellationToken.None);
        foreach (var name in directory.State.BucketTable.Records.Keys.Except([IndexBucket.Of(directory.ClusterName)]))
            Judge(name is not (Named or Prefixed), $"the directory names the bucket {name}");
    }

    private void Judge(bool isBroken, string text)
    {
        if (workload.History.Tally.Judges(Rule.GrantsHold) && isBroken)
            _found.Add(new(Rule.GrantsHold, $"at {workload.History.Now:0.000} s, {text}"));
    }
}
