using System.Text;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;

namespace Dynamo.Tests.Checker;

/// <summary>
/// A consumer that keeps a copy of one bucket from its feed, and the operator who turns that feed on and off. The
/// consumer crashes within pages and between them, and resumes from its last saved cursor.
/// </summary>
public sealed class Mirror(
    Workload workload, Func<DynamoClient> client, DynamoAdmin admin, Func<NodeAddress[]> contacts, Random random,
    MirrorCopy copy)
{
    private static readonly TimeSpan AdminTimeout = TimeSpan.FromSeconds(2);

    private string _cursor = DynamoWatch.Beginning;
    private TimeSpan _retention = copy.Retention;

    // An order that arrives late would shorten a retention that was raised meanwhile.
    private bool _hasOpenOrder;

    public MirrorCopy Copy => copy;

    /// <summary>The longest time between a crash and the resumption, in seconds.</summary>
    public double MaxAbsence { get; init; } = 2;

    /// <summary>Null: the client's.</summary>
    public TimeSpan? Timeout { get; set; }

    private History History => workload.History;

    /// <summary>Runs until the workload is over. The bucket usually has data before its feed is turned on.</summary>
    public async Task RunAsync()
    {
        await PauseAsync(3);
        while (!workload.IsOver)
        {
            if (random.Next(12) == 0) await SetFeedAsync(null);
            using var crash = new CancellationTokenSource();
            var following = FollowAsync(untilCaughtUp: false, crash.Token);
            await Task.WhenAny(following, PauseAsync(8));
#pragma warning disable CA1849, MA0042 // A simulation has one thread.
            crash.Cancel();
#pragma warning restore CA1849, MA0042
            await following;
            var absence = PauseAsync(random.Next(2) == 0 ? MaxAbsence : 1);
            await Task.WhenAny(absence, PauseAsync(MaxAbsence));
            // In time to save the cursor, or too late.
            if (random.Next(4) == 0 && !_hasOpenOrder && copy.OffOrders == 0 && _cursor != DynamoWatch.Beginning)
                await SetFeedAsync(_retention = 2 * copy.Retention);
            await absence;
        }
    }

    /// <returns>Null: the copy is caught up. Otherwise the reason why the feed has failed.</returns>
    public async Task<string?> CatchUpAsync()
    {
        for (var attempt = 0; ; attempt++)
        {
            var failure = await FollowAsync(untilCaughtUp: true, CancellationToken.None);
            // An expired cursor may be followed by a feed that is off.
            if (failure?.Code is not (FailureCodes.CursorExpired or FailureCodes.NoFeed) || attempt == 3)
                return failure?.Message;
        }
    }

    /// <summary>Call once the replicas have converged.</summary>
    public async Task<IReadOnlyList<Violation>> CheckAsync()
    {
        History.Tally.Judges(Rule.FeedMirrors);
        string[] differences = [];
        // The feed shows an expiry only once the value is buried, and one TTL may end after the other.
        for (var attempt = 0; attempt < 8; attempt++)
        {
            if (await CatchUpAsync() is { } failure)
                return [.. copy.Violations, new(Rule.Available, $"the feed fails after all faults: {failure}")];
            differences = await DifferencesAsync();
            if (differences.Length == 0) break;
            await workload.PauseAsync(TimeSpan.FromSeconds(2));
        }
        return [.. copy.Violations, .. differences.Take(3).Select(text => new Violation(Rule.FeedMirrors, text))];
    }

    private async Task<string[]> DifferencesAsync()
    {
        var keys = new List<DynamoKey>();
        await foreach (var key in client().ListAsync(copy.Bucket, Encoding.UTF8.GetBytes(copy.Prefix))) keys.Add(key);
        var held = new Dictionary<DynamoKey, GetResult>();
        foreach (var some in keys.Chunk(16))
            foreach (var (key, got) in some.Zip(await Task.WhenAll([.. some.Select(GetAsync)])))
                if (got.IsFound) held[key] = got;
        return [.. copy.Differences(held)];
    }

    // The comparison reads more keys at once than a simulated coordinator admits.
    private async Task<GetResult> GetAsync(DynamoKey key)
    {
        var read = await client().TryGetAsync(key);
        return read.IsDone ? read.Value : read.Error is DynamoOverloadedException ? await client().GetAsync(key) : throw read.Error;
    }

    private async Task<DynamoException?> FollowAsync(bool untilCaughtUp, CancellationToken crash)
    {
        var watch = new DynamoWatch(copy.Bucket)
        {
            From = _cursor,
            Prefix = Encoding.UTF8.GetBytes(copy.Prefix),
            UntilCaughtUp = untilCaughtUp,
            MaxRemembered = random.Next(2) == 0 ? 4 : 1000,
        };
        var operation = History.Begin(new Operation(Verb.Watch, new Key(copy.Bucket, "")) { Site = workload.Site });
        if (_cursor == DynamoWatch.Beginning) copy.Restart();
        try
        {
            var roundStart = History.Now;
            await foreach (var page in client().WatchAsync(watch, new(Timeout: Timeout), crash))
            {
                operation.Ending = Ending.Ok;
                var crashes = !untilCaughtUp && page.Changes.Count > 0 && random.Next(10) == 0;
                foreach (var change in page.Changes.Take(crashes ? random.Next(page.Changes.Count + 1) : int.MaxValue))
                    copy.Apply(change);
                if (crashes) break;
                _cursor = page.Cursor;
                if (!page.IsCaughtUp) continue;
                copy.CaughtUp(roundStart);
                roundStart = History.Now;
            }
            return null;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        catch (DynamoException e)
        {
            operation.Error = e.Message;
            if (e is DynamoCursorExpiredException)
            {
                copy.Expired(e.Message);
                _cursor = DynamoWatch.Beginning;
            }
            if (e.Code == FailureCodes.NoFeed) await SetFeedAsync(_retention);
            return e;
        }
        finally
        {
            History.End(operation);
        }
    }

    private async Task SetFeedAsync(TimeSpan? retention)
    {
        if (contacts() is not { Length: > 0 } nodes) return;
        if (retention is null) copy.OffOrders++;
        var order = admin.SetFeedAsync(nodes[random.Next(nodes.Length)], copy.Bucket, retention, AdminTimeout);
        await ((Task)order).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var hasReachedAll = order.IsCompletedSuccessfully && await order is [];
        _hasOpenOrder |= !hasReachedAll;
        copy.IsOffSpreading = !hasReachedAll && (retention is null || copy.IsOffSpreading);
    }

    private Task PauseAsync(double maxSeconds) => workload.PauseAsync(TimeSpan.FromSeconds(maxSeconds * random.NextDouble()));
}
