using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;

namespace Dynamo.Tests.Checker;

/// <summary>
/// An application with a secondary index. A few records move back and forth between two terms, so that the deletion of
/// an entry races with its return. Followers and sweeps run beside the lookups, and crash.
/// </summary>
public sealed class IndexUser(Workload workload, DynamoClient client, Random random, Func<bool> mayHaveLostMajority)
{
    public const string Bucket = "indexed", Name = "term";
    private const int Records = 8;
    private static readonly string[] Terms = ["a", "b"];

    private readonly DynamoIndex<Tagged> _index = IndexOf(client);
    private readonly List<Violation> _found = [];

    // A record whose last write has an unknown outcome is missing here.
    private readonly Dictionary<int, Tagged> _acknowledged = [];

    // The writes that a caught-up lookup has followed, and their successors with the same term and another sort field. No later
    // lookup may miss them, even while the index is rebuilt.
    private readonly HashSet<Tagged> _indexed = [];
    private int _writes;

    /// <summary>The cluster keeps the index, and an operator declares it.</summary>
    public bool IsDeclared { get; init; }

    /// <summary>Of the records' writes.</summary>
    public RequestSettings Majority { get; init; } = new(PR: 2, PW: 2);

    public IEnumerable<Violation> Violations => _found.GroupBy(found => found.Rule).SelectMany(ofRule => ofRule.Take(3));

    public async Task RunAsync()
    {
        while (!workload.IsOver)
        {
            for (var i = random.Next(6); i >= 0; i--) await FailureOf(WriteAsync(random.Next(Records)));
            await PauseAsync(0.3);
            await FailureOf(LookUpAsync(client, _index, isCaughtUp: random.Next(2) == 0));
        }
    }

    /// <summary>Runs another instance of the application, which follows the feed or only sweeps.</summary>
    public async Task RunInstanceAsync(DynamoClient own, bool follows)
    {
        while (!workload.IsOver)
        {
            using var crash = new CancellationTokenSource();
            var running = FailureOf(follows ? IndexOf(own).RunAsync(crash.Token) : IndexOf(own).SweepAsync(crash.Token));
            await Task.WhenAny(running, PauseAsync(8));
#pragma warning disable CA1849, MA0042 // A simulation has one thread.
            crash.Cancel();
#pragma warning restore CA1849, MA0042
            await running;
            await PauseAsync(1);
        }
    }

    /// <summary>Call once the replicas have converged.</summary>
    /// <param name="bucket">The bucket, or a restored copy of it.</param>
    public Task CheckAsync(string bucket = Bucket) => CheckAsync(client, _index, bucket, "the index");

    /// <summary>Call once the replicas of both sites have converged. The linked site has an index of its own.</summary>
    public Task CheckLinkedAsync(DynamoClient linked) => CheckAsync(linked, IndexOf(linked), Bucket, "the index of the linked site");

    /// <summary>Call as soon as a restore has ended. A lookup may fail at first, but must not miss a restored record.</summary>
    public async Task CheckRestoredAsync(DynamoClient restored)
    {
        for (var attempts = 20; await FailureOf(LookUpRestoredAsync(restored)) is { } failure; await PauseAsync(1))
        {
            if (--attempts > 0) continue;
            _found.Add(new(Rule.Available, $"the restored index fails: {failure.Message}"));
            return;
        }
    }

    private async Task CheckAsync(DynamoClient via, DynamoIndex<Tagged> index, string bucket, string subject)
    {
        if (await FailureOf(SweepAndLookUpAsync()) is { } failure)
            _found.Add(new(Rule.Available, $"{subject} fails after all faults: {failure.Message}"));

        async Task SweepAndLookUpAsync()
        {
            if (!IsDeclared) await index.SweepAsync();
            await LookUpAsync(via, index, isCaughtUp: true, bucket);
        }
    }

    private async Task LookUpRestoredAsync(DynamoClient restored)
    {
        var (bucket, index, found) = (BucketOf(restored), IndexOf(restored), new List<Tagged>());
        if (!IsDeclared) await index.CatchUpAsync();
        foreach (var term in Terms)
        {
            var matches = IsDeclared ? bucket.DeclaredIndex(Name).FindAsync(new(term)) : index.FindAsync(term);
            found.AddRange(await matches.Select(match => match.Value).ToListAsync());
        }
        for (var id = 0; id < Records; id++)
        {
            var record = await (id % 2 == 0 ? bucket.GetAsync($"{id}") : bucket.Collection("items").GetAsync($"{id}"));
            if (workload.History.Tally.Judges(Rule.RestoreHolds, record.IsFound) && !found.Contains(record.Value!))
                _found.Add(new(Rule.RestoreHolds, $"a lookup in the restored {(IsDeclared ? "declared " : "")}index misses {record.Value}"));
        }
    }

    private static DynamoBucket<Tagged> BucketOf(DynamoClient client, string name = Bucket) =>
        client.Bucket(name, DynamoCodec.Document<Tagged>(), ConflictResolver.LastWriter((Tagged value) => value.Write));

    private static DynamoIndex<Tagged> IndexOf(DynamoClient client) =>
        BucketOf(client).Index(
            Name, value => [new IndexTerm(value.Term, DynamoSortKey.FromNumber(value.Write))], new() { SweepInterval = TimeSpan.FromSeconds(2) });

    private static async Task<Exception?> FailureOf(Task call)
    {
        try
        {
            await call;
            return null;
        }
        catch (Exception e) when (e is DynamoException or OperationCanceledException)
        {
            return e;
        }
    }

    // Odd records are items.
    private async Task WriteAsync(int id)
    {
        var (bucket, value) = (BucketOf(client), new Tagged(id, Terms[random.Next(Terms.Length)], ++_writes));
        var items = bucket.Collection("items");
        var staysFindable = _acknowledged.Remove(id, out var former) && _indexed.Contains(former) && former.Term == value.Term;
        if (random.Next(8) == 0)
        {
            await (id % 2 == 0 ? bucket.RemoveAsync($"{id}", Majority) : items.RemoveAsync($"{id}", Majority));
            return;
        }
        await (id % 2 == 0 ? bucket.OverwriteAsync($"{id}", value, Majority) : items.OverwriteAsync($"{id}", value, Majority));
        _acknowledged[id] = value;
        if (staysFindable) _indexed.Add(value);
    }

    private async Task LookUpAsync(DynamoClient via, DynamoIndex<Tagged> index, bool isCaughtUp, string bucket = Bucket)
    {
        var (history, tally) = (workload.History, workload.History.Tally);
        if (isCaughtUp && !IsDeclared) await index.CatchUpAsync();
        foreach (var term in Terms)
        {
            var matches = !IsDeclared ? index.FindAsync(term)
                : BucketOf(via, bucket).DeclaredIndex(Name)
                    .FindAsync(new(term) { CatchUp = isCaughtUp && term == Terms[0] });
            var found = await matches.Select(match => match.Value).ToListAsync();
            if (isCaughtUp) _indexed.UnionWith(_acknowledged.Values);
            _found.AddRange(
                from value in found
                where tally.Judges(Rule.TrueLookups) && (value.Term != term || found.Count(other => other.Id == value.Id) > 1)
                select new Violation(Rule.TrueLookups, $"at {history.Now:0.000} s, the lookup of {term} returns {value}"));
            _found.AddRange(
                from value in _acknowledged.Values
                where tally.Judges(Rule.TrueLookups, _indexed.Contains(value) && value.Term == term)
                    && !found.Exists(other => other.Id == value.Id)
                    && !tally.Excuses(Rule.TrueLookups, Excuse.LostMajority, mayHaveLostMajority())
                select new Violation(Rule.TrueLookups, $"at {history.Now:0.000} s, the lookup of {term} misses {value}"));
        }
    }

    private Task PauseAsync(double maxSeconds) => workload.PauseAsync(TimeSpan.FromSeconds(maxSeconds * random.NextDouble()));

    private sealed record Tagged(int Id, string Term, int Write);
}
