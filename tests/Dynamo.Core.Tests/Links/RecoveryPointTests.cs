using Dynamo.Core.Links;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Links;

public sealed class RecoveryPointTests
{
    /// <summary>
    /// Two members, each the comparer of one partition. The first has a journal from 1 to 20 and a proof at 5.
    /// </summary>
    [Theory]
    [InlineData(2, 15, 6, 15, null)] // The slowest journal decides.
    [InlineData(2, 15, null, null, 2)] // A partition was never compared.
    [InlineData(8, 15, 6, 5, 8)] // The journal does not reach back to the proof.
    [InlineData(2, 3, 6, 5, null)] // The proof is ahead of the journal.
    [InlineData(null, null, 6, 5, null)] // The journal has not begun.
    public void Proofs_set_the_point_and_journals_carry_it_on(int? from, int? to, int? proof, int? point, int? needsProof)
    {
        var tracker = new RecoveryTracker(2);
        tracker.Collect([(Report(0, 1, 20, 5), default), (Report(1, from, to, proof), default)], members: 2, 0);
        Assert.Equal((At(point), At(needsProof)), (tracker.Point?.At, tracker.NeedsProofAfter));
    }

    [Theory]
    [InlineData(null, 5)]
    [InlineData(6, null)] // The peer was rolled back after the first proof.
    public void A_new_collector_goes_on_with_the_proofs_that_a_follower_has_kept(int? rolledBackAt, int? point)
    {
        var (first, follower, second) = (new RecoveryTracker(2), new RecoveryTracker(2), new RecoveryTracker(2));
        first.Collect([(Report(0, 10, 20, 5), default)], members: 3, 0);
        follower.Follow(new("west", 0) { ProvenAt = first.Pending(notBefore: null) }, default);

        second.Collect([(Report(1, 10, 20, 7) with { ProvenAt = follower.Pending(At(rolledBackAt)) }, default)], members: 3, 0);

        Assert.Equal(At(point), second.Point?.At);
        Assert.Equal([null, At(7)], second.Pending(notBefore: null).ToArray());
    }

    [Fact]
    public void Owners_that_sync_one_by_one_prove_a_partition_from_the_earliest_start()
    {
        NodeId[] owners = [new("n1"), new("n2")];
        var syncs = new OwnerSyncs(Layout: 1, default);
        syncs.Synced(partition: 0, owners[0], TimeSpan.FromSeconds(5));
        Assert.Null(syncs.CompleteBefore(partition: 0, owners));

        syncs.Synced(partition: 0, owners[1], TimeSpan.FromSeconds(9));

        Assert.Equal(At(5), syncs.CompleteBefore(partition: 0, owners));
        Assert.Null(syncs.CompleteBefore(partition: 1, owners));
    }

    [Fact]
    public void A_silent_member_holds_the_point_back()
    {
        var tracker = new RecoveryTracker(1);
        tracker.Collect([(Report(0, 1, 20, 5), default)], members: 2, 0);
        Assert.Equal(At(5), tracker.Point?.At);
    }

    [Fact]
    public void The_point_stands_still_while_the_link_is_down_even_without_writes()
    {
        var tracker = new RecoveryTracker(1);
        tracker.Collect([(Report(0, 1, 20, 5) with { Failure = "west does not respond" }, default)], members: 1, 0);
        Assert.Equal(At(5), tracker.Point?.At);
    }

    [Fact]
    public void The_error_of_a_slow_report_counts_against_the_point()
    {
        var tracker = new RecoveryTracker(1);
        tracker.Collect(
            [(Report(0, 4, 20, 5), new ClockShift(TimeSpan.FromSeconds(100), TimeSpan.FromSeconds(102)))], members: 1, 0);
        Assert.Equal((At(105), At(106)), (tracker.Point?.At, tracker.NeedsProofAfter));
    }

    [Fact]
    public void A_page_that_overtakes_another_confirms_nothing()
    {
        var cursor = new JournalCursor(0);
        cursor.Sending(10);
        cursor.Sending(20);
        cursor.Mark(TimeSpan.FromSeconds(1), 20);
        cursor.Sent(20);
        Assert.Equal((0, null), (cursor.Confirmed, cursor.ShippedTo));
        cursor.Sent(10);
        Assert.Equal((20, At(1)), (cursor.Confirmed, cursor.ShippedTo));
    }

    private static TimeSpan? At(int? seconds) => TimeSpan.FromSeconds(1) * seconds;

    private static LinkProgress Report(int partition, int? from, int? to, int? proof) => new("west", 0)
    {
        JournalFrom = At(from),
        ShippedTo = At(to),
        Proof = At(proof) is { } start ? new Proof(start, PartitionSet.Empty.Add(partition)) : null,
    };
}
