using System.Text;
using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests;

/// <summary>A client that reads, writes and deletes a few keys at random, and records what it did.</summary>
/// <param name="resendsPuts">The client sends unanswered puts again.</param>
public sealed class Workload(SimWorld world, DynamoClient client, History history, Random random, Scenario scenario, bool resendsPuts)
{
    private const int LargestValue = 300 << 10;
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private readonly bool _writesLarge = random.Next(6) == 0;
    private readonly RequestSettings _asked = new(
        PR: scenario.IsStrict ? 2 : null, PW: scenario.IsStrict ? 2 : null, Timeout: TimeSpan.FromSeconds(scenario.Reaps ? 2 : 4));

    public DynamoClient Client => client;

    public async Task RunAsync(int requests)
    {
        var data = new DataWorkload(world, client, history.Data, random, _asked);
        for (var i = 0; i < requests; i++)
        {
            await world.Delay(TimeSpan.FromMilliseconds(random.Next(1, (int)scenario.MaxPause.TotalMilliseconds)));
            if (scenario.IsEverything && random.Next(3) == 0) await data.StepAsync();
            else await StepAsync(NextKey());
        }
    }

    private StorageKey NextKey()
    {
        var number = random.Next(scenario.Keys);
        return StorageKey.Of(BucketOf(number), Encoding.UTF8.GetBytes($"key-{number}"));
    }

    private string BucketOf(int number) =>
        scenario.IsEverything ? (number % 4) switch { 0 => Shape.ClockBucket, 1 => Shape.BriefBucket, _ => StorageKey.DefaultBucket }
        : scenario.HasClockBucket && number % 2 == 0 ? Shape.ClockBucket : StorageKey.DefaultBucket;

    // Usually a get, then a put or delete with its context; sometimes a blind put.
    private async Task StepAsync(StorageKey key)
    {
        var context = DynamoContext.None;
        IReadOnlyList<int> seen = [];
        if (random.Next(5) > 0)
        {
            var known = history.AckedOf(key);
            var began = world.Now;
            try
            {
                var got = await client.GetAsync(Asked(key), _asked);
                context = got.Context;
                seen = [.. got.Values.Select(v => History.ValueOf(v.Span))];
            }
            catch (DynamoException)
            {
                return;
            }
            history.JudgeGet(key, known, seen, began);
        }
        await (scenario.WritesInBursts ? BurstAsync(key, context, seen) : WriteAsync(key, context, seen));
    }

    // Some with the key's context, and blind ones of any keys.
    private Task BurstAsync(StorageKey key, DynamoContext context, IReadOnlyList<int> seen) =>
        Task.WhenAll([.. Enumerable.Range(0, random.Next(2, 7)).Select(i => i % 2 == 0 ? WriteAsync(key, context, seen) : WriteAsync(NextKey(), DynamoContext.None, []))]);

    private async Task WriteAsync(StorageKey key, DynamoContext context, IReadOnlyList<int> seen)
    {
        var isDelete = MayDelete(key) && !context.IsNone && random.Next(6) < (scenario.Reaps ? 4 : 1);
        // In the bucket whose values expire, every second put overrides the bucket's time.
        var ttl = key.Bucket == Shape.BriefBucket && !isDelete && random.Next(2) == 0 ? (random.Next(2) == 0 ? TimeSpan.Zero : Hour) : (TimeSpan?)null;
        var note = history.Begin(key, isDelete, seen);
        note.MayReturn = resendsPuts;
        if (key.Bucket == Shape.BriefBucket && !isDelete && ttl is null) note.GoneAt = world.Now + History.LongestBriefLife;
        var isConditional = scenario.IsEverything && key.Bucket != Shape.ClockBucket && random.Next(4) == 0;
        try
        {
            await SendAsync(key, context, note, _asked with { Ttl = ttl }, isConditional);
            note.IsAcked = true;
            world.Note($"acked {key} {note.Value}");
        }
        catch (DynamoConditionException e)
        {
            // A copy that was sent before may have been carried out.
            note.IsRefused = !resendsPuts;
            world.Note($"refused {key} {note.Value} {e.Message}");
        }
        catch (DynamoException e)
        {
            world.Note($"failed {key} {note.Value} {e.Message}");
        }
    }

    private Task SendAsync(StorageKey key, DynamoContext context, WriteNote note, RequestSettings asked, bool isConditional)
    {
        if (note.IsDelete) return isConditional ? client.DeleteIfUnchangedAsync(Asked(key), context, asked) : client.DeleteAsync(Asked(key), context, asked);
        var value = History.Bytes(note.Value, _writesLarge && random.Next(8) == 0 ? random.Next(LargestValue) : 0);
        if (!isConditional) return client.PutAsync(Asked(key), value, context, asked);
        return context.IsNone ? client.PutIfAbsentAsync(Asked(key), value, asked) : client.PutIfUnchangedAsync(Asked(key), value, context, asked);
    }

    private static DynamoKey Asked(StorageKey key) => new(key.Key.ToArray(), key.Bucket);

    // With skewed clocks a delete may win over later writes, so some keys are never deleted: they must have a value in the end.
    private static bool MayDelete(StorageKey key) => key.Bucket != Shape.ClockBucket || key.Key[^1] % 4 != 0;
}
