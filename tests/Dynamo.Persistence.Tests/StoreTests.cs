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
    public void A_replaced_writer_fails_its_next_write_and_is_logged() => _records.Run(async () =>
    {
        var (old, current) = (NewProcess(), NewProcess());
        await AppendAsync(old, 'o', 1);
        await AppendAsync(old, 'o', 2);
        await AppendAsync(current, 'c', 3);
        await Assert.ThrowsAsync<WriterConflictException>(() => AppendAsync(old, 'o', 3));
        Assert.Contains("has taken over", _records.Warnings[^1], StringComparison.Ordinal);
        Assert.Equal("ooc", await ReplayAsync());
        Assert.Contains("between 3 and 3", _records.Warnings[^1], StringComparison.Ordinal);
    });

    [Fact]
    public void An_entity_takes_nine_requests_up_to_its_first_acknowledgement_and_ten_if_it_exists() => _records.Run(async () =>
    {
        _records.HasShortPages = false;
        foreach (var (state, requests, puts) in new[] { ("", 9, 4), ("w", 10, 3), ("ww", 10, 3) })
        {
            var (process, before) = (new Process(_records), (_records.Requests, _records.Writes));
            Assert.Equal(state, await process.RecoverAsync());
            Assert.Equal(before.Writes, _records.Writes);
            await AppendAsync(process.Writers, 'w', state.Length + 1);
            Assert.Equal((before.Requests + requests, before.Writes + puts), (_records.Requests, _records.Writes));
        }
    });

    [Fact]
    public void A_recovery_writes_back_what_an_older_node_has_not_settled() => _records.Run(async () =>
    {
        await AppendAsync(NewProcess(), 'w', 1);
        _records.SettledShare = 0;
        var before = _records.Writes;
        await ReplayAsync();
        Assert.Equal(before + 2, _records.Writes);
    });

    [Fact]
    public void A_burst_is_admitted_in_order_and_a_failure_frees_its_place() => _records.Run(async () =>
    {
        var (admission, started, running, peak) = (new OperationAdmission(), new List<int>(), 0, 0);
        Task[] burst = [.. Enumerable.Range(0, 2000).Select(i => admission.RunAsync(async () =>
        {
            started.Add(i);
            peak = Math.Max(peak, ++running);
            await _records.GetAsync("k");
            running--;
            if (i % 2 == 0) throw new IOException();
        }))];
        await Assert.ThrowsAsync<IOException>(() => Task.WhenAll(burst));
        Assert.Equal(Enumerable.Range(0, 2000), started);
        Assert.Equal((OperationAdmission.Limit, 1000), (peak, burst.Count(task => task.IsCompletedSuccessfully)));
    });

    [Fact]
    public void Packing_keeps_atomic_writes_whole_and_within_the_limits()
    {
        // A rejected write, a jump, a write that fills a value, and a long one.
        Append[] writes =
            [Write(1, 2), Write(3, 3, count: 0), Write(4, 4), Write(6, 6), Write(7, 7, bytes: 4000), Write(8, 8), Write(9, 136)];
        var packed = Append.Pack(writes, valueBytes: 4096);
        Assert.Equal([(1, 4), (6, 6), (7, 7), (8, 8), (9, 136)], packed.Select(batch => ((int)batch.First, (int)batch.Last)));
        Assert.Equal([1L, 2, 4], EventList.Decode(packed[0].Events).Events.Select(stored => stored.SequenceNr));

        static Append Write(int first, int last, int? count = null, int bytes = 0)
        {
            var numbers = Enumerable.Range(first, count ?? (last - first + 1));
            var events = numbers.Select(n => new StoredEvent(n, 0, "", new(1, "", new byte[bytes]), []));
            return new(first, last, new EventList("w", [.. events]).Encode());
        }
    }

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
        var old = (await Log.GetHeadAsync()).Head;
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
        await new Process(_records).DeleteAsync(2);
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

    private Writers NewProcess() => new Process(_records).Writers;

    private Task<string> ReplayAsync() => new Process(_records).RecoverAsync();
}
