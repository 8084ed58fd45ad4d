using Dynamo.Cluster.Tests.Worlds;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Endurance;

/// <summary>One minute of an endurance run, with a history and a logbook of its own, which end with it.</summary>
internal sealed class Minute : IDisposable
{
    // The callers work for this long before the event, so that it meets their data and their connections.
    private static readonly TimeSpan Lead = TimeSpan.FromSeconds(5);
    private readonly DateTime _began = DateTime.UtcNow;
    private readonly Logbook _logbook = new();
    private readonly EnduranceCluster _cluster;
    private readonly History _history;
    private readonly Commands _commands;
    private readonly RunQueue _queue;

    /// <param name="buckets">Their options at the start of this minute.</param>
    public Minute(EnduranceCluster cluster, IReadOnlyDictionary<string, BucketOptions> buckets)
    {
        _cluster = cluster;
        _history = new(buckets, () => _logbook.Now)
        {
            Nodes = Schedule.Founders + 1,
            Founders = Schedule.Founders,
            ClockError = 2,
            Tally = _logbook.Tally,
        };
        _commands = new(cluster.Wired, _logbook, cluster.Credentials);
        _queue = new(() => _logbook.Now);
        cluster.Logbook = _logbook;
    }

    /// <summary>The requests of the checker's workers, without the final reads and the administrators' commands.</summary>
    public Operation[] Requests =>
        [.. _history.Operations.Where(o => o is { IsFinal: false, Verb: not (Verb.Watch or Verb.Drop or Verb.SetTtl) })];

    public void Dispose()
    {
        _queue.Dispose();
        _commands.Dispose();
    }

    /// <summary>Prepares a cluster that has just started, instead of <see cref="RunAsync"/>.</summary>
    /// <returns>False if that has failed.</returns>
    public Task<bool> SetUpAsync(Stock stock) => _logbook.TryAsync("the set-up", async () =>
    {
        await new NodeSteps(_cluster.Wired, _cluster.Admin, _commands, _history, _logbook).UntilReadyAsync();
        await WorkloadBuckets.DeclareAsync(_commands, _history.Buckets);
        await stock.LoadAsync();
    });

    /// <summary>Runs the load and the minute's event, checks the history, and deletes the keys.</summary>
    /// <param name="length">Of the load. It also lasts until the event is over.</param>
    /// <returns>False if the cluster is in no known state.</returns>
    public Task<bool> RunAsync(Schedule schedule, int number, Stock stock, TimeSpan length) =>
        _logbook.TryAsync($"minute {number}", async () =>
        {
            var load = new MinuteLoad(_cluster, number, _history, _logbook);
            await load.RunAsync(_commands, stock, () => Task.WhenAll(Task.Delay(length), RunEventAsync(schedule, number)));
            _logbook.Note("the checks begin");
            foreach (var node in _cluster.Wired.Nodes)
            {
                if (await node.EndedAsync() is { } ended) throw new InvalidOperationException(ended);
            }
            await load.CheckAsync();
            _logbook.Note("the deletes begin");
            string[] buckets = [.. _history.Buckets.Keys, IndexUser.Bucket, Series.Bucket, .. Tenant.Buckets];
            await Cleaner.DeleteAllAsync(_cluster.Client, buckets, number, _logbook);
            _logbook.Note("the minute ends");
        });

    /// <inheritdoc cref="Logbook.TryAsync"/>
    public Task<bool> TryAsync(string part, Func<Task> run) => _logbook.TryAsync(part, run);

    public Verdict Judge() => Verdict.Of(_logbook, _history, _queue.Stop());

    /// <summary>Appends the commands and phases to the run's file of events.</summary>
    public Task AppendEventsAsync(string file, string title) =>
        File.AppendAllLinesAsync(file, [$"== {title}, from {_began:yyyy-MM-dd HH:mm:ss.fff} UTC", .. _logbook.Events]);

    public Task SaveHistoryAsync(string file, Verdict verdict) => File.WriteAllLinesAsync(
        file,
        [
            .. verdict.Faults.Select(fault => $"FAULT: {fault}"),
            .. verdict.Unjudged.Select(starved => $"starved: {starved}"),
            .. _history.Operations.Select(operation => $"{operation}"),
        ]);

    private async Task RunEventAsync(Schedule schedule, int number)
    {
        if (schedule.EventOf(number) is not { } kind) return;
        await Task.Delay(Lead);
        var target = _cluster.Wired.Nodes[schedule.TargetOf(number)];
        await new EventOperator(_cluster, _commands, _history, _logbook).RunAsync(kind, target);
    }
}
