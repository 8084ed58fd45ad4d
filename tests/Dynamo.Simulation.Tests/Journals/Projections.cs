using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Timing;
using Dynamo.Persistence;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>
/// Runs queries by tag and of all events, current and live, and tells the checker what they deliver. They run below
/// Akka.Streams, whose sources continue on the thread pool.
/// </summary>
internal sealed class Projections(SimCluster cluster, Workload workload, JournalHistory[] histories, bool hasQuickPurges)
{
    private const int NameAfterRestore = -1;

    private readonly Random _random = cluster.Stream("projections");
    private readonly OrderHistory _order = new(histories, cluster.World.Tally)
    {
        HasQuickPurges = hasQuickPurges,
        WasRemovingSince = since => workload.History.RemovedStores
            .Where(store => store.Removal.Overlaps(since, workload.History.Now)).SelectMany(store => store.Keys)
            .Any(key => key.Bucket == JournalUsers.Bucket),
    };

    // The command has missed some nodes, so the feed may be lost with the disks of the others.
    private bool _isFeedInDoubt;
    private bool _wasFeedInDoubt;

    public IEnumerable<Violation> Violations => _order.Violations;

    public static Backend BackendOf(SimProcess app) =>
        Backends.Of(app.System!).For(app.System!.Settings.Config.GetConfig(DynamoPersistence.JournalId));

    /// <summary>The feed may come after the first events, and its retention may be shorter than an outage.</summary>
    public async Task TurnFeedOnAsync(SimProcess app, SimCluster of)
    {
        await PauseAsync(_random.Next(2) * 5);
        var retention = TimeSpan.FromSeconds(_random.Next(3) == 0 ? 10 : 600);
        var admin = DynamoAdmin.In(app.System!);
        while (true)
        {
            var contact = _random.GetItems([.. of.Members], 1)[0].Address;
            var set = admin.SetFeedAsync(contact, JournalUsers.Bucket, retention, TimeSpan.FromSeconds(2));
            var unreached = await DynamoResult.OfAsync(set);
            _isFeedInDoubt = !unreached.IsDone || unreached.Value.Count > 0;
            _wasFeedInDoubt |= unreached.IsDone && _isFeedInDoubt;
            if (unreached.IsDone) return;
            await PauseAsync(1);
        }
    }

    /// <summary>One query, from the beginning or from an offset that any process has seen.</summary>
    public async Task QueryAsync(SimProcess app)
    {
        var (life, until) = (app.Life, cluster.World.Now + TimeSpan.FromSeconds(_random.Next(2, 12)));
        var after = _random.Next(3) == 0 ? 0 : _order.ByOffset.Keys.Prepend(0).ElementAt(_random.Next(_order.ByOffset.Count + 1));
        var began = _order.Now;
        using var stop = new CancellationTokenSource();
        var query = ReadAsync(app, after, _random.Next(2) == 0 ? Tagger.Odd : null, isLive: _random.Next(2) == 0, stop.Token);
        while (!query.IsCompleted && app.Life == life && cluster.World.Now < until && !workload.IsOver) await PauseAsync(0.2);
        if (app.Life == life) stop.CancelInline();
        if (query.Exception?.InnerException is not { } error) return;
        var isExpected = error is not DynamoCursorExpiredException && Incarnation.IsExpected(error);
        if (Incarnation.IsMiss(error)) _order.RequireFound(holds: false, began, Describe);
        else _order.Require(isExpected, Describe);

        string Describe() => $"a query fails with {error.GetType().Name}: {error.Message}";
    }

    /// <summary>Call once the faults have ended.</summary>
    public async Task CheckAsync(SimProcess app)
    {
        if (_isFeedInDoubt) await TurnFeedOnAsync(cluster.World.Network.Process(cluster.NameOf("admin")), cluster);
        var query = ReadAsync(app, after: 0, tag: null, isLive: false, CancellationToken.None);
        await EndsAsync(query, "after all faults");
        // Without a feed, purges do not wait for offsets.
        if (query.IsCompletedSuccessfully && !_wasFeedInDoubt) await EndsAsync(CheckPointersAsync(app), "of the pointers");
    }

    /// <summary>In a restored cluster, each actor persists again. Old and new events must each have one offset.</summary>
    public async Task CheckRestoredAsync(SimProcess app, SimCluster restored)
    {
        await TurnFeedOnAsync(app, restored);
        await EndsAsync(CompareAsync(BackendOf(app)), "after a restore");
    }

    private static int NameOf(StoredEvent stored) => BitConverter.ToInt32(stored.Payload.Bytes);

    private async Task EndsAsync(Task query, string when)
    {
        for (var until = cluster.World.Now + TimeSpan.FromMinutes(1); !query.IsCompleted && cluster.World.Now < until;)
            await PauseAsync(0.2);
        _order.Require(
            query.IsCompletedSuccessfully, () => $"a query {when} does not complete: {query.Exception?.InnerException?.Message}");
    }

    private async Task CheckPointersAsync(SimProcess app)
    {
        var order = new EventOrder(BackendOf(app).Records);
        var end = await Persistence.Store.Ownership.ConfirmAsync(order.Log);
        var pointers = (await order.OpenAsync()).ReadAsync(new(1), end.Highest).SelectMany(page => page);
        _order.CheckPointers(await pointers.Select(placed => (placed.Pointer.Id, placed.Pointer.SequenceNr)).ToHashSetAsync());
    }

    private async Task ReadAsync(SimProcess app, long after, string? tag, bool isLive, CancellationToken stop)
    {
        var query = _order.Begin(after, stored => tag is null || stored.Name % 2 == 1);
        var run = new OrderQuery(BackendOf(app).Records, BackendOf(app).Watcher, tag, _ => null);
        var events = run.RunAsync(Offset.Sequence(after), isLive ? TimeSpan.FromSeconds(0.3) : null, stop);
        await foreach (var (placed, stored) in events)
            query.Delivered(placed.Offset, new(histories.Single(history => history.Id == placed.Pointer.Id), NameOf(stored)));
        query.Completed();
        query.Warned(run.Skipped.Reported);
    }

    private async Task CompareAsync(Backend backend)
    {
        List<(string Id, int Name)> replayed = [];
        foreach (var log in histories.Select(history => backend.LogOf(history.Id)))
        {
            var next = (await Persistence.Store.Ownership.ConfirmAsync(log)).Highest + 1;
            var added = new StoredEvent(next, backend.Records.UtcTicks, "", new(0, "", BitConverter.GetBytes(NameAfterRestore)), []);
            await backend.Writers.AppendAsync(log.Id, "restored", [new(next, next, new EventList("", [added]).Encode())], default);
            await foreach (var page in log.ReplayAsync(new(1), next))
            {
                var events = page.Batches.SelectMany(batch => EventList.Of(log.Id, batch).Events);
                replayed.AddRange(events.Where(stored => stored.SequenceNr >= page.From).Select(stored => (log.Id, NameOf(stored))));
            }
        }
        List<(string Id, int Name)> delivered = [];
        var all = new OrderQuery(backend.Records, backend.Watcher, null, _ => null);
        await foreach (var (placed, stored) in all.RunAsync(Offset.NoOffset(), null))
        {
            delivered.Add((placed.Pointer.Id, NameOf(stored)));
            var isReused = _order.ByOffset.TryGetValue(placed.Offset, out var before)
                && (before.History.Id, before.Name) != delivered[^1];
            _order.Require(!isReused, () => $"after a restore, offset {placed.Offset} is no longer {before}");
        }
        // Deleted events are delivered too.
        var live = delivered.Where(replayed.Contains).OrderBy(stored => stored.Id, StringComparer.Ordinal);
        _order.Require(
            live.SequenceEqual(replayed),
            () => $"after a restore, the order has {string.Join(' ', live)}, and the logs have {string.Join(' ', replayed)}");
    }

    private Task PauseAsync(double seconds) => workload.PauseAsync(TimeSpan.FromSeconds(seconds));
}

/// <summary>Tags the events whose names are odd.</summary>
internal sealed class Tagger : IWriteEventAdapter
{
    public const string Odd = "odd";

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) =>
        BitConverter.ToInt32((byte[])evt) % 2 == 1 ? new Akka.Persistence.Journal.Tagged(evt, [Odd]) : evt;
}
