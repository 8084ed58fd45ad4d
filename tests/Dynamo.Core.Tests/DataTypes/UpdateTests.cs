using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.DataTypes;

/// <summary>Updates of records that lag or have merged. Each update is minted by another store.</summary>
public sealed class UpdateTests
{
    private const long NowMs = 1000;
    private static readonly MintTerms AddThree = new(NowMs, PutCondition.None, new DataOperation.Add(3), 1000);
    private ulong _stores;

    [Fact]
    public void An_increment_starts_anew_after_an_observed_delete()
    {
        var stale = Update(VersionSet.Empty, AddThree).Versions;
        Assert.Equal(3, Count(Update(stale, AddThree with { Observed = Delete(stale.Clock) }).Versions));
    }

    [Fact]
    public void A_resent_update_that_was_observed_is_not_applied_again()
    {
        var first = Update(VersionSet.Empty, AddThree, writeId: 7);
        var again = Update(VersionSet.Empty, AddThree with { Observed = first.Versions }, writeId: 7);
        Assert.Equal((first.Minted, first.Versions, true), (again.Minted, again.Versions, again.IsChange));
    }

    [Fact]
    public void A_set_that_merged_past_the_limit_may_shrink_but_not_grow()
    {
        var merged = Update(VersionSet.Empty, Change([new('a', 900), "x"], [])).Versions
            .Merge(Update(VersionSet.Empty, Change([new('b', 900)], [])).Versions);
        Assert.NotNull(Update(merged, Change([], ["x"])).Minted);
        Assert.NotNull(Update(merged, Change(["y"], [])).Refusal);
        Assert.NotNull(Update(merged, Change([], ["x"]) with { MaxMergedBytes = 1500 }).Refusal);
    }

    [Fact]
    public void Last_write_wins_keeps_concurrent_counts_until_a_later_write_replaces_them()
    {
        const ConflictMode Last = ConflictMode.LastWriteWins;
        var (a, b) = (Update(VersionSet.Empty, AddThree).Versions, Update(VersionSet.Empty, AddThree).Versions);
        var both = a.Merge(b, Last);
        Assert.Equal(6, Count(both));
        Assert.Equal(both, b.Merge(a, Last));
        Assert.Same(both, both.Merge(a, Last).LastWriteOnly());
        Assert.Equal(9, Count(both.Merge(Update(a, AddThree).Versions, Last)));
        Assert.True(both.Merge(Delete(CausalContext.Empty), Last).IsDeleted);
    }

    [Theory]
    [InlineData(2000, true, 2000)]
    [InlineData(0, true, 0)]
    [InlineData(NowMs, true, 5000)]
    [InlineData(2000, false, 5000)]
    public void An_update_can_keep_the_expiry_of_a_living_value(long before, bool keeps, long after)
    {
        var held = Update(VersionSet.Empty, AddThree, expiresMs: before).Versions;
        var updated = Update(VersionSet.Empty, AddThree with { Observed = held }, 5000, rule: keeps ? ExpiryRule.Keep : ExpiryRule.Set);
        Assert.Equal(after, Assert.Single(updated.Versions.Siblings).ExpiresMs);
    }

    private static MintTerms Change(string[] adds, string[] removes) => AddThree with
    {
        Operation = new DataOperation.Change([.. adds.Select(ByteString.Of)], [.. removes.Select(ByteString.Of)]),
    };

    private static long Count(VersionSet set) =>
        Assert.IsType<DataView.Counter>(Assert.Single(TypedSiblings.Of(set, NowMs).Values).View).Value;

    private VersionSet Delete(CausalContext seen) => VersionSet.Of(
        new Write(seen, default, IsTombstone: true, 0, NowMs + 9), new Dot(new Tenure(new StoreId(++_stores), 1), 1));

    private Applied Update(VersionSet held, MintTerms terms, long expiresMs = 0, ulong writeId = 0, ExpiryRule rule = default)
    {
        var write = new Write(CausalContext.Empty, default, IsTombstone: false, writeId, NowMs, expiresMs) { Expiry = rule };
        return new Mint(new RecordKey(StorageKey.Of("key")), write, ConflictMode.Siblings, Terms: terms)
            .Apply(new Record(0, held), new MintingStore(new StoreId(++_stores), () => 1));
    }
}
