using System.Text;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;

namespace Dynamo.Persistence.Tests;

/// <summary>Backups that have copied the events, the order, the progress and the heartbeat at different times.</summary>
public sealed class RestoredOrderTests
{
    private static readonly string[] Prefixes = ["events ", "order ", "progress ", "sequencer"];

    private readonly FlakyRecords _records = new(new(1));
    private readonly ModelFeed _feed;

    public RestoredOrderTests() => _feed = new(_records, new(1));

    /// <summary>Each set of early partitions, restored into a new cluster or into the same one.</summary>
    public static IEnumerable<object[]> Tears => Enumerable.Range(0, 32).Select(i => new object[] { i / 2, i % 2 == 0 });

    [Theory]
    [MemberData(nameof(Tears))]
    public void Each_replayable_event_has_one_offset_and_no_offset_is_used_again(
        int early, bool isNewCluster) => _records.Run(async () =>
    {
        await WriteAsync("ab");
        await AllAsync(0);
        var restore = _records.BackUp(key => Prefixes.Where((_, i) => (early & (1 << i)) != 0)
            .Any(prefix => key.Bytes.Span.StartsWith(Encoding.UTF8.GetBytes(prefix))));
        await WriteAsync("cd");
        var before = await AllAsync(0);
        restore();
        if (isNewCluster) _feed.Id++;
        else _feed.Origin++;

        await WriteAsync("xyz");
        var after = await AllAsync(0);
        var (lostEvents, lostOrder) = ((early & 1) != 0, (early & 2) != 0);
        Assert.Equal(lostEvents ? "abxyz" : "abcdxyz", string.Concat(after.Values));
        Assert.All(after, placed => Assert.Equal(placed.Value, before.GetValueOrDefault(placed.Key, placed.Value)));
        var resumed = AllAsync(before.Keys.Last());
        if (lostOrder) await Assert.ThrowsAsync<DynamoCursorExpiredException>(() => resumed);
        else Assert.Equal("xyz", string.Concat((await resumed).Values));
    });

    [Fact]
    public void A_backup_from_before_the_first_sequencer_refuses_the_offsets_since() => _records.Run(async () =>
    {
        var restore = _records.BackUp(_ => true);
        await WriteAsync("ab");
        var before = await AllAsync(0);
        restore();
        await WriteAsync("xyz");
        await Assert.ThrowsAsync<DynamoCursorExpiredException>(() => AllAsync(before.Keys.Last()));
    });

    [Theory]
    [InlineData(1970)]
    [InlineData(2030)]
    public void Generations_that_begin_seconds_apart_share_no_offset(int year)
    {
        var (now, ofBackup) = (new DateTime(year, 1, 1, 0, 0, 0, DateTimeKind.Utc), Generations.After(0, DateTime.UnixEpoch.Ticks));
        var lost = Generations.After(ofBackup, now.Ticks);
        Assert.True(lost > ofBackup + 1_000_000);
        Assert.True(Generations.After(ofBackup, now.AddSeconds(2).Ticks) > lost + 1_000_000);
    }

    private async Task WriteAsync(string events)
    {
        var process = new Process(_records);
        var (number, _) = await process.ReplayAsync(from: 1);
        foreach (var letter in events)
        {
            var list = new EventList("w", [new(++number, _records.UtcTicks, "", new(1, $"{letter}", []), [])]);
            await process.Writers.AppendAsync("a", "w", [new(number, number, list.Encode())], default);
        }
    }

    // Runs a sequencer for long enough to save its progress.
    private async Task<SortedDictionary<long, string>> AllAsync(long after)
    {
        using var stop = new CancellationTokenSource();
        var standby = new Standby(_records, _feed, valueBytes: 1024).RunAsync(stop.Token);
        try
        {
            var events = new OrderQuery(_records, new(_records), null, _ => null).RunAsync(Offset.Sequence(after), refresh: null);
            return new(await events.ToDictionaryAsync(found => found.Placed.Offset, found => found.Event.Payload.Manifest));
        }
        finally
        {
            await _records.PauseAsync(6000);
            stop.CancelInline();
            await standby;
        }
    }
}
