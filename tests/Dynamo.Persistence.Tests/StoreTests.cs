using Akka.Persistence;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Tests;

/// <summary>Scripted conflicts and losses.</summary>
public sealed class StoreTests
{
    private readonly FlakyRecords _records = new(new(1));

    private EventLog Log => new(_records, "a");

    [Fact]
    public void A_replaced_writer_saves_no_snapshot_stops_at_its_next_check_and_is_logged() => _records.Run(async () =>
    {
        var (old, current) = (NewProcess(), NewProcess());
        await AppendAsync(old, 'o', 1);
        await AppendAsync(old, 'o', 2);
        await AppendAsync(current, 'c', 3);
        await AppendAsync(old, 'o', 3);
        Assert.Equal("ooc", await ReplayAsync());
        Assert.Contains("between 3 and 3", Assert.Single(_records.Warnings), StringComparison.Ordinal);

        await _records.PauseAsync(60_000);
        await Assert.ThrowsAsync<WriterConflictException>(() => AppendAsync(old, 'o', 4));
        Assert.Contains("has taken over", _records.Warnings[^1], StringComparison.Ordinal);
        await old.RequireFinalAsync("a", 2);
        await Assert.ThrowsAsync<WriterConflictException>(() => old.RequireFinalAsync("a", 3));
        Assert.Equal("ooc", await ReplayAsync());
    });

    [Fact]
    public void An_outdated_newcomer_fails_and_the_writer_goes_on_even_after_a_long_rest() => _records.Run(async () =>
    {
        var writers = NewProcess();
        await AppendAsync(writers, 'w', 1);
        await Assert.ThrowsAsync<WriterConflictException>(() => AppendAsync(writers, 'n', 1));
        await AppendAsync(writers, 'w', 2);
        Assert.Equal(1, (await Log.GetHeadAsync()).Head.Claim.Epoch);
        await _records.PauseAsync(3_600_000);
        await AppendAsync(writers, 'w', 3);
        Assert.Equal(3, (await Log.GetHeadAsync()).Head.Claim.Epoch);
        Assert.Equal("www", await ReplayAsync());
    });

    [Fact]
    public void A_head_from_an_older_copy_is_repaired() => _records.Run(async () =>
    {
        await AppendAsync(NewProcess(), 'a', 1);
        var (old, _) = await Log.GetHeadAsync();
        await AppendAsync(NewProcess(), 'b', 2);
        await _records.OverwriteAsync(_records.Layout.HeadOf("a"), old.Encode());
        Assert.Equal("ab", await ReplayAsync());
        await AppendAsync(NewProcess(), 'c', 3);
        Assert.Equal("abc", await ReplayAsync());
    });

    [Fact]
    public void A_lost_event_fails_the_replay_until_it_is_deleted() => _records.Run(async () =>
    {
        var writers = NewProcess();
        _records.Drops = (key, _) => key.Sort == $"{2:D19} 1";
        for (var number = 1; number <= 3; number++) await AppendAsync(writers, 'w', number);
        var error = await Assert.ThrowsAsync<InvalidDataException>(ReplayAsync);
        Assert.Equal("event 2 of 'a' is missing from the bucket persistence", error.Message);
        await Log.DeleteAsync(2);
        Assert.Equal("w", await ReplayAsync());
    });

    [Fact]
    public void A_snapshot_replaces_its_twin_and_one_without_its_parts_is_skipped()
    {
        var (snapshots, large) = (new Snapshots(_records, 1024), new Payload(1, "", new byte[1500]));
        _records.Run(() => snapshots.SaveAsync("a", new(1, 10), large, default));
        _records.Run(() => snapshots.SaveAsync("a", new(1, 20), large, default));
        Assert.Equal(2, _records.Keys.Count());
        _records.Drops = (key, _) => key.Bytes.Span.StartsWith("parts"u8);
        _records.Run(async () =>
        {
            await snapshots.SaveAsync("a", new(2, 30), large, default);
            Assert.Equal(new(1, 20), (await snapshots.LoadAsync("a", SnapshotSelectionCriteria.Latest))!.Value.Name);
        });
    }

    private static Task AppendAsync(Writers process, char writer, long number) =>
        process.AppendAsync("a", $"{writer}", [new(number, number, [(byte)writer])], default);

    private Writers NewProcess() => new(_records, TimeSpan.FromMinutes(1));

    private async Task<string> ReplayAsync()
    {
        var pages = await Log.ReplayAsync(1, (await Log.ConfirmAsync()).Highest).ToListAsync();
        return string.Concat(pages.SelectMany(page => page.Batches).Select(batch => (char)batch.Events.Span[0]));
    }
}
