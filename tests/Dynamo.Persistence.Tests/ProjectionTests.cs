using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Tests;

/// <summary>Sequencers that are away or behind, and the purges and queries that depend on them, in virtual time.</summary>
public sealed class ProjectionTests
{
    private static readonly TimeSpan PurgeDelay = TimeSpan.FromSeconds(5);

    private readonly FlakyRecords _records = new(new(1));
    private readonly ModelFeed _feed;
    private readonly ModelSite _site;
    private readonly Process _actor;

    public ProjectionTests()
    {
        _feed = new(_records, new(1));
        _site = new(_records, _feed);
        _actor = new(_records, "a", PurgeDelay, _feed);
    }

    private int StoredBatches => _records.Keys.Count(key => ModelSite.IsIn(key, "events ") && ModelSite.FirstOf(key) > 0);

    [Fact]
    public void A_purge_waits_for_the_offsets_and_then_for_the_delay_again() => _records.Run(async () =>
    {
        var saved = await DeleteWithoutSequencerAsync();
        Assert.InRange(_actor.Purger.Waited!.Value.TotalSeconds, 50, 60);
        Assert.Single(_records.Warnings, warning => warning.Contains("RetireOrderAsync", StringComparison.Ordinal));
        await _site.WithSequencerAsync(async () =>
        {
            while (_actor.Purger.Waited is not null) await PurgeAsync(seconds: 1);
            await PurgeAsync(seconds: 2);
            Assert.Equal("a2 a3", await _site.TextAsync(saved));

            await PurgeAsync(seconds: 6);
            Assert.Equal(0, StoredBatches);
            _records.Warnings.Clear();
            Assert.Equal("", await _site.TextAsync());
            Assert.Empty(_records.Warnings);
            Assert.Equal("", await _site.TextAsync(saved));
            var warning = Assert.Single(_records.Warnings);
            Assert.Contains("has skipped 2 events", warning, StringComparison.Ordinal);
            Assert.EndsWith($"event 2 of 'a' at offset {saved + 1}", warning, StringComparison.Ordinal);
        });
    });

    [Fact]
    public void The_wait_of_a_purge_does_not_include_the_downtime_of_the_application() => _records.Run(async () =>
    {
        await DeleteWithoutSequencerAsync();
        await _records.PauseAsync(TimeSpan.FromHours(1), default);
        _records.Warnings.Clear();
        var restarted = new Process(_records, "a", PurgeDelay, _feed).Purger;

        await restarted.PurgeDueAsync();
        Assert.InRange(restarted.Waited!.Value.TotalSeconds, 0, 1);
        Assert.Empty(_records.Warnings);

        await _records.PauseAsync(60_000);
        await restarted.PurgeDueAsync();
        Assert.True(restarted.IsOverdue);
        Assert.Single(_records.Warnings);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Giving_projections_up_ends_the_wait_and_a_later_sequencer_names_the_loss(bool retires) => _records.Run(async () =>
    {
        await DeleteWithoutSequencerAsync();
        if (retires) await new EventOrder(_records).RetireAsync(default);
        _feed.IsOff = !retires;
        await PurgeAsync(seconds: 1);
        Assert.Equal((0, null), (StoredBatches, _actor.Purger.Waited));

        _feed.IsOff = false;
        await _site.WithSequencerAsync(() => _site.TextAsync());
        Assert.Contains("events 2 to 3 of 'a' were purged or lost before they got offsets", _records.Warnings);
    });

    [Fact]
    public void An_order_with_a_running_sequencer_is_not_retired() => _records.Run(() => _site.WithSequencerAsync(
        () => Assert.ThrowsAsync<InvalidOperationException>(() => new EventOrder(_records).RetireAsync(default))));

    [Fact]
    public void The_progress_in_a_backup_releases_no_purge() => _records.Run(async () =>
    {
        var loseOrder = _records.BackUp(key => ModelSite.IsIn(key, "order "));
        await _site.WriteAsync("a");
        await _site.WithSequencerAsync(() => _records.PauseAsync(8000));
        await _actor.DeleteAsync(1);
        loseOrder();
        await PurgeAsync(seconds: 30);
        Assert.Equal(1, StoredBatches);
    });

    [Fact]
    public void A_live_query_survives_a_stall_and_its_process_reports_it_once() => _records.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        List<string> seen = [];
        var query = _site.FollowAsync(seen, null, stop.Token);
        await _site.WithSequencerAsync(() => _records.PauseAsync(40_000));
        Assert.Empty(_records.Warnings);
        await _site.WriteAsync("a");
        await _records.PauseAsync(60_000);
        Assert.InRange(_site.Watcher.Lag!.Value.TotalSeconds, 59, 63);
        Assert.Contains("are stalled", Assert.Single(_records.Warnings), StringComparison.Ordinal);

        await _site.WithSequencerAsync(() => _records.PauseAsync(10_000));
        Assert.Equal(["a1"], seen);
        Assert.InRange(_site.Watcher.Lag!.Value.TotalSeconds, 0, 5);
        stop.CancelInline();
        Assert.Null(await query);
        await _records.PauseAsync(2000);
        Assert.Null(_site.Watcher.Lag);
    });

    [Fact]
    public void A_new_query_gives_up_on_a_sequencer_that_keeps_failing() => _records.Run(async () =>
    {
        await _site.WriteAsync("a");
        await _site.WithSequencerAsync(() => _site.TextAsync());
        await _records.PutAsync(_records.Layout.ProgressOf("a"), Progress.None.Encode(long.MaxValue), default);
        await _site.WriteAsync("a");
        await _site.WithSequencerAsync(async () =>
        {
            var error = await Assert.ThrowsAsync<DynamoUnavailableException>(() => _site.TextAsync());
            Assert.Contains("without catching up", error.Message, StringComparison.Ordinal);
        });
    });

    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    public void A_restore_fails_only_the_live_queries_whose_offsets_it_has_lost(int newEvents) => _records.Run(async () =>
    {
        using var stop = new CancellationTokenSource();
        List<string> red = [];
        Task<Exception?>[] queries = [_site.FollowAsync([], null, stop.Token), _site.FollowAsync(red, "red", stop.Token)];
        var restore = () => { };
        await _site.WithSequencerAsync(async () =>
        {
            await _site.WriteAsync("a", tag: "red");
            await _records.PauseAsync(3000);
            restore = _records.BackUp(_ => true);
            await _site.WriteAsync("b", count: 5);
            await _records.PauseAsync(3000);
        });
        restore();
        _feed.Origin++;
        await _site.WriteAsync("c", newEvents, "red");
        // The queries see the new generation's heartbeat and pointers before they see it catch up.
        var (order, writes) = (new EventOrder(_records), _records.Changes.Count);
        await _site.WithSequencerAsync(async () =>
        {
            while (!_records.Changes.Skip(writes).Any(key => ModelSite.IsIn(key, "order ") && ModelSite.FirstOf(key) > 0))
                await _records.PauseAsync(1);
        });
        Assert.Equal(0, (await order.GetHeartbeatAsync()).Heartbeat?.Covered);
        await _records.PauseAsync(3000);
        await _site.WithSequencerAsync(() => _records.PauseAsync(12_000));
        stop.CancelInline();

        Assert.IsType<DynamoCursorExpiredException>(await queries[0]);
        Assert.Null(await queries[1]);
        Assert.Equal(["a1", .. Enumerable.Range(1, newEvents).Select(i => $"c{i}")], red);
    });

    [Fact]
    public void Idle_live_queries_share_their_requests() => _records.Run(async () =>
    {
        const int seconds = 10;
        const int maxPerSecond = 22;
        using var stop = new CancellationTokenSource();
        await _site.WriteAsync("a");
        Task[] queries = [.. Enumerable.Range(0, 50).Select(i => _site.FollowAsync([], $"tag {i}", stop.Token))];
        await _site.WithSequencerAsync(() => _records.PauseAsync(5000));
        var before = _records.Requests;
        await _records.PauseAsync(seconds * 1000);
        Assert.InRange(_records.Requests - before, 1, seconds * maxPerSecond);
        stop.CancelInline();
        await Task.WhenAll(queries);
    });

    [Fact]
    public void A_backlog_of_many_ids_and_long_logs_is_merged_by_time() => _records.Run(async () =>
    {
        _records.HasShortPages = false;
        for (var i = 1100; i > 0; i--)
        {
            await _site.WriteAsync($"id {i}");
            if (i % 50 == 0) await _site.WriteAsync("long", count: 120);
        }
        await _site.WithSequencerAsync(() => _site.Query("none").RunAsync(Offset.NoOffset(), null).CountAsync().AsTask());

        var pointers = (await _site.PointersAsync()).ConvertAll(placed => placed.Pointer);
        Assert.Equal(1100 + (22 * 120), pointers.Count);
        Assert.Equal(pointers.OrderBy(pointer => pointer.Ticks).ThenBy(pointer => pointer.SequenceNr), pointers);
    });

    [Fact]
    public void A_hole_after_the_checkpoint_starts_a_generation_although_the_cursor_is_valid() => _records.Run(async () =>
    {
        await _site.WithSequencerAsync(async () =>
        {
            for (var i = 0; i < 3; i++)
            {
                await _site.WriteAsync("a");
                await _site.TextAsync();
            }
        });
        var before = await _site.PointersAsync();
        var second = _records.Keys.Single(key => ModelSite.IsIn(key, "order ") && ModelSite.FirstOf(key) == 2);
        await _records.DeleteAsync(second, _records.Peek(second).Context);
        await _site.WithSequencerAsync(async () =>
        {
            Assert.Equal("a2 a3", await _site.TextAsync(before[0].Offset));
            await Assert.ThrowsAsync<DynamoCursorExpiredException>(() => _site.TextAsync(before[2].Offset));
        });
    });

    [Fact]
    public void An_offset_in_a_long_batch_stays_valid_under_an_older_head_of_the_order() => _records.Run(async () =>
    {
        const int count = 40;
        var restoreHead = () => { };
        await _site.WithSequencerAsync(async () =>
        {
            await _site.WriteAsync("a");
            await _site.TextAsync();
            restoreHead = _records.BackUp(key => ModelSite.IsIn(key, "order ") && key.Sort == Layout.HeadSort);
            await _site.WriteAsync("b", count);
            await _site.TextAsync();
        });
        var pointers = await _site.PointersAsync();
        restoreHead();
        _feed.Origin++;

        var offset = pointers[^2].Offset;
        await _site.WithSequencerAsync(async () => Assert.Equal($"b{count}", await _site.TextAsync(offset)));
    });

    [Theory]
    [InlineData("repair")]
    [InlineData("deletion")]
    [InlineData("arrival")]
    [InlineData("restore")]
    public void A_damaged_id_stays_marked_across_sequencers_until_it_is_whole(string cure) => _records.Run(async () =>
    {
        var removeId = _records.BackUp(key => Layout.IdIn(key) == "a");
        foreach (var id in (string[])["a", "a", "a", "b"]) await _site.WriteAsync(id);
        var second = _records.Layout.KeyOf("a", first: 2, epoch: 1);
        var lost = _records.Peek(second);
        await _records.DeleteAsync(second, lost.Context);
        for (var terms = 0; terms < 2; terms++)
        {
            await _site.WithSequencerAsync(() => _records.PauseAsync(12_000));
            Assert.Equal("a", Assert.Single(await BlockedIds.ListAsync(_records).ToListAsync()));
        }

        await _site.WithSequencerAsync(async () =>
        {
            await _site.TextAsync();
            if (cure == "repair") await new LogRepair(_actor.Log, () => Task.FromResult(2L)).RunAsync();
            if (cure == "deletion") await _actor.DeleteAsync(2);
            if (cure == "arrival") await _records.PutAsync(second, lost.Values[0], default);
            await _site.TextAsync();
        });
        if (cure == "restore")
        {
            removeId();
            await _site.WithSequencerAsync(() => _site.TextAsync());
        }
        Assert.Empty(await BlockedIds.ListAsync(_records).ToListAsync());
    });

    [Fact]
    public void Cuts_and_held_purges_keep_their_format()
    {
        Assert.Equal("01070202030909", Convert.ToHexString(new OrderCuts(7, [new(2, 3), new(9, 9)]).Encode()));
        Assert.Equal([new(2, 3), new(9, 9)], OrderCuts.Decode(Convert.FromHexString("01070202030909")).Ranges);
        Assert.Equal("010507", Convert.ToHexString(new HeldPurge(5, 7).Encode()));
        Assert.Equal(new(5, 7), HeldPurge.Decode(Convert.FromHexString("010507")));
    }

    /// <returns>The offset of the only event that the sequencer has seen.</returns>
    private async Task<long> DeleteWithoutSequencerAsync()
    {
        await _site.WriteAsync("a");
        await _site.WithSequencerAsync(() => _records.PauseAsync(8000));
        await _site.WriteAsync("a", count: 2);
        await _actor.DeleteAsync(3);
        await PurgeAsync(seconds: 60);
        Assert.Equal(2, StoredBatches);
        return (await _site.PointersAsync()).Single().Offset;
    }

    private async Task PurgeAsync(int seconds)
    {
        for (var until = _records.Now + TimeSpan.FromSeconds(seconds); _records.Now < until;)
        {
            await _records.PauseAsync(1000);
            await _actor.Purger.PurgeDueAsync();
        }
    }
}
