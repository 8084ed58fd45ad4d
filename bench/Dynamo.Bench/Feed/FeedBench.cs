using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>What the parts of `feed` share.</summary>
/// <param name="Reader">The consumers' client.</param>
/// <param name="Rounds">The turns in a phase.</param>
internal sealed record FeedBench(
    LoadedSystem System, ClusterControl Cluster, DynamoClient Reader, int Rounds, int IndexedKeys,
    CancellationToken Cancellation)
{
    /// <summary>Writes a second, while a delay is measured.</summary>
    public const int Rate = 1000;

    public Task InsertAsync(string bucket, int key) =>
        System.Dynamo.PutAsync(new DynamoKey(DataSet.KeyOf(key), bucket), System.Data.NextValue(), DynamoContext.None);

    public Task<Consumer> FollowAsync(string bucket, Action<DynamoChange> observe) =>
        Consumer.StartAsync(Reader, bucket, observe, Cancellation);

    /// <summary>Times the repeats of a task over so many keys.</summary>
    /// <param name="run">Takes the number of the repeat.</param>
    public async Task<Phases> RepeatAsync(int keys, Func<int, Task> run)
    {
        var phases = new List<Throughput>();
        while (phases.Count < Spread.Repeats) phases.Add(await System.TimeAsync(keys, () => run(phases.Count)));
        return new(phases);
    }

    /// <summary>Starts <see cref="Rate"/> writes a second, whether or not earlier ones are answered.</summary>
    /// <param name="write">Takes a new number, and returns a delay, or null if this write is no sample.</param>
    /// <returns>The percentiles of the delays, as text.</returns>
    public async Task<string> MeasureDelaysAsync(Func<int, Task<TimeSpan?>> write)
    {
        var perPhase = (int)(Rate * Rounds * Turns.Turn.TotalSeconds);
        // Half a phase is the warm-up.
        var (warmUp, count) = (perPhase / 2, (perPhase / 2) + (Spread.Repeats * perPhase));
        var delays = await FixedRate.RunAsync(Rate, count, write, Cancellation);
        var phases = delays[warmUp..].Chunk(perPhase)
            .Select(phase => phase.OfType<TimeSpan>().Select(delay => delay.TotalMilliseconds).Order().ToArray()).ToArray();
        return $"p50 {Percentile(50)} ms, p99 {Percentile(99)} ms";

        Spread Percentile(long percent) => Spread.Of(phases.Select(ms => ms[ms.Length * percent / 100]));
    }
}
