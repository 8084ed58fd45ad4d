using Dynamo.Backup.Restore;
using Dynamo.Core.Buckets;
using Dynamo.Core.Versioning;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

public sealed class KeyRestoreTests
{
    private const long NowMs = 1000;
    private static readonly VersionSet Saved = Value("old", 1);
    private static readonly VersionSet Deleted = Saved.Put(Delete(Saved.Clock) with { TimestampMs = 500 }, Dot(1, 1, 2));

    [Theory]
    [InlineData(ConflictMode.Siblings, "new old")]
    [InlineData(ConflictMode.LastWriteWins, "new")]
    public void A_put_between_the_read_and_the_write_of_an_undelete_survives(ConflictMode mode, string expected)
    {
        var write = Undelete(Saved, Deleted).Write!;
        Assert.Equal("old", Text(Deleted.Merge(write, mode)));
        var raced = Deleted.Put(Write("new", Deleted.Clock) with { TimestampMs = 501 }, Dot(1, 1, 3));
        Assert.Equal(expected, Text(raced.Merge(write, mode)));
    }

    [Fact]
    public void Expired_values_stay_expired_and_the_local_clock_expires_no_live_value()
    {
        var expiring = VersionSet.Of(Write("brief") with { ExpiresMs = NowMs }, Dot(2, 1, 1));
        Assert.Equal(new(RestoreOutcome.Expired, null), Undelete(expiring, VersionSet.Empty));
        Assert.Equal(RestoreOutcome.Expired, Merge(expiring, VersionSet.Empty));
        Assert.Equal(new(RestoreOutcome.LostToValue, null), Undelete(Saved, expiring));
    }

    [Fact]
    public void A_saved_tombstone_removes_a_value_only_in_a_merge()
    {
        Assert.Equal(new(RestoreOutcome.Tombstone, null), Undelete(Deleted, Saved));
        Assert.Equal(RestoreOutcome.Removed, Merge(Deleted, Saved));
    }

    [Fact]
    public void After_reaping_a_merge_brings_a_key_back_unless_it_was_undeleted()
    {
        Assert.Equal(RestoreOutcome.Restored, Merge(Saved, VersionSet.Empty));
        Assert.Equal(RestoreOutcome.Present, Merge(Saved, Undelete(Saved, VersionSet.Empty).Write!));
    }

    [Fact]
    public void An_undelete_that_wrote_only_some_slices_is_completed()
    {
        var saved = Saved.Merge(Value("other", 2));
        var live = SetSlices.Of(Undelete(saved, Deleted).Write!, maxBytes: 1).First();
        Assert.Equal("old other", Text(live.Merge(KeyRestore.Undelete(saved, live, run: 2, NowMs).Write!)));
        Assert.Null(Undelete(saved, Saved).Write);
    }

    private static KeyRestore Undelete(VersionSet saved, VersionSet live) => KeyRestore.Undelete(saved, live, run: 1, NowMs);

    private static RestoreOutcome Merge(VersionSet saved, VersionSet live) =>
        KeyRestore.Merge(saved, live, ConflictMode.Siblings, NowMs).Outcome;
}
