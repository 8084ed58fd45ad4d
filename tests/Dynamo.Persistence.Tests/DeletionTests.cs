using Akka.Persistence;
using Dynamo.Client;

namespace Dynamo.Persistence.Tests;

/// <summary>An actor that snapshots and then deletes, and backups that copy its partitions at different times.</summary>
public sealed class DeletionTests
{
    private const string Events = "abcdefgh";

    private readonly FlakyRecords _records = new(new(1));
    private readonly Process _actor;
    private int _written;

    public DeletionTests() => _actor = new(_records);

    [Theory]
    [InlineData("snapshots", 0)]
    [InlineData("snapshots", 2000)]
    [InlineData("parts", 2000)]
    [InlineData("events", 2000)]
    public void A_partition_that_was_copied_early_leaves_a_true_state(string early, int bytes) => _records.Run(async () =>
    {
        await CompactAsync(2, bytes);
        await PurgeAsync();
        var restore = _records.BackUp(key => IsIn(key, early));
        await CompactAsync(4, bytes);
        await CompactAsync(6, bytes);
        restore();
        Assert.Equal("abcdef", await RecoverAsync());

        // The purges that were due keep what stands in for the snapshot.
        await PurgeAsync();
        Assert.Equal("abcdef", await RecoverAsync());
    });

    [Fact]
    public void Without_the_snapshot_and_its_events_a_recovery_names_them_until_they_are_given_up() => _records.Run(async () =>
    {
        await CompactAsync(2);
        var restore = _records.BackUp(key => IsIn(key, "snapshots"));
        await CompactAsync(5);
        await WriteAsync(6);
        await PurgeAsync();
        restore();
        var error = await Assert.ThrowsAsync<InvalidDataException>(RecoverAsync);
        Assert.StartsWith("events 3 to 5 of 'a' are missing", error.Message, StringComparison.Ordinal);
        await _actor.DeleteAsync(5);
        Assert.Equal("abf", await RecoverAsync());
    });

    [Fact]
    public void A_recovery_that_a_snapshot_and_a_deletion_overtake_skips_nothing() => _records.Run(async () =>
    {
        await CompactAsync(2);
        Assert.Equal("abcd", await new Process(_records).RecoverAsync(meanwhile: () => CompactAsync(4)));
    });

    [Fact]
    public void A_search_that_races_with_the_replacement_of_a_snapshot_finds_one() => _records.Run(async () =>
    {
        await ReplaceAsync(1);
        for (var next = 2; next < 300; next++)
        {
            var loads = Enumerable.Range(0, 8).Select(_ => _actor.Snapshots.LoadAsync("a", SnapshotSelectionCriteria.Latest));
            var found = Task.WhenAll(loads);
            await ReplaceAsync(next);
            Assert.All(await found, snapshot => Assert.InRange(snapshot?.Name.SequenceNr ?? 0, next - 1, next));
        }

        async Task ReplaceAsync(int sequenceNr)
        {
            await _actor.Snapshots.SaveAsync("a", new(sequenceNr, _records.UtcTicks), new(1, "state", new byte[1]), default);
            await _actor.Snapshots.DeleteAsync("a", new(sequenceNr - 1, DateTime.MaxValue, sequenceNr - 1));
        }
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_actor_may_decline_or_delete_its_snapshot(bool deletesEventsFirst) => _records.Run(async () =>
    {
        await CompactAsync(2, bytes: 2000);
        await CompactAsync(3, bytes: 2000);
        await WriteAsync(5);
        Assert.Equal("de", await new Process(_records).RecoverAsync(SnapshotSelectionCriteria.None));
        Assert.Equal("de", await new Process(_records).RecoverAsync(new(2)));

        var events = deletesEventsFirst ? _actor.DeleteAsync(4) : null;
        var snapshots = _actor.Deletions.DeleteSnapshotsAsync("a", SnapshotSelectionCriteria.Latest);
        await Task.WhenAll(snapshots, events ?? _actor.DeleteAsync(4));
        Assert.Equal("e", await RecoverAsync());
        Assert.DoesNotContain(_records.Keys, key => IsIn(key, "snapshots") || IsIn(key, "parts"));
    });

    [Fact]
    public void Any_process_purges_after_the_delay_and_not_before() => _records.Run(async () =>
    {
        await CompactAsync(2, bytes: 1500);
        await CompactAsync(4, bytes: 1500);
        var hidden = _records.Keys.Count();
        await _records.PauseAsync(Process.PurgeDelay * 0.9, default);
        await new Process(_records).Purger.PurgeDueAsync();
        Assert.Equal(hidden, _records.Keys.Count());

        await PurgeAsync();
        var left = _records.Keys.Select(key => System.Text.Encoding.UTF8.GetString(key.Bytes.Span)).Order();
        Assert.Equal(["events 0 a", "events 0 a", "id a", "parts a", "snapshots a"], left);
        Assert.Equal("abcd", await RecoverAsync());
    });

    [Fact]
    public void A_deletion_by_a_release_without_notes_voids_the_note() => _records.Run(async () =>
    {
        var forget = _records.BackUp(key => IsIn(key, "snapshots"));
        await CompactAsync(2);
        await WriteAsync(4);
        await _actor.Log.MergeHeadAsync(new() { DeletedTo = 3, PurgedTo = 3 });
        forget();
        Assert.Equal("d", await RecoverAsync());
    });

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void A_backup_with_a_deletion_but_neither_its_note_nor_its_snapshot_skips_nothing(int earlier) => _records.Run(async () =>
    {
        if (earlier > 0) await CompactAsync(earlier);
        var restore = _records.BackUp(key => IsIn(key, "snapshots") || key.Sort == "note");
        await CompactAsync(4);
        await new Process(_records).Writers.AppendAsync("a", "successor", [new(5, 5, [(byte)'e'])], default);
        restore();
        Assert.Equal("abcde", await RecoverAsync());
        await PurgeAsync();
        Assert.Equal("abcde", await RecoverAsync());
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Events_that_a_read_has_skipped_as_purged_never_come_back(double settledShare) => _records.Run(async () =>
    {
        await CompactAsync(2);
        await WriteAsync(3);
        (_records.FailureRate, _records.SettledShare) = (1, settledShare);
        await Assert.ThrowsAsync<DynamoQuorumException>(() => _actor.Log.PutNoteAsync(new(2, 2, PurgingTo: 2), default));
        _records.FailureRate = 0;

        List<long> starts = [];
        for (var i = 0; i < 30; i++)
            starts.Add((await _actor.Log.ReplayAsync(new(1) { IncludesHidden = true }, to: 3).FirstAsync()).From);

        Assert.Equal(starts.Order(), starts);
        Assert.Equal(3, starts[^1]);
    });

    private static bool IsIn(DynamoKey key, string prefix) =>
        key.Bytes.Span.StartsWith(System.Text.Encoding.UTF8.GetBytes(prefix));

    private async Task WriteAsync(int to)
    {
        for (; _written < to; _written++)
            await _actor.Writers.AppendAsync("a", "w", [new(_written + 1, _written + 1, [(byte)Events[_written]])], default);
    }

    private async Task CompactAsync(int to, int bytes = 0)
    {
        await WriteAsync(to);
        await _actor.Snapshots.SaveAsync("a", new(to, _records.UtcTicks), new(1, Events[..to], new byte[bytes]), default);
        await Task.WhenAll(_actor.DeleteAsync(to), _actor.Deletions.DeleteSnapshotsAsync("a", new(to - 1)));
    }

    private async Task PurgeAsync()
    {
        await _records.PauseAsync(Process.PurgeDelay, default);
        await new Process(_records).Purger.PurgeDueAsync();
    }

    private Task<string> RecoverAsync() => new Process(_records).RecoverAsync();
}
