using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Versioning;

public sealed class ExpiryRuleTests
{
    private const long Never = 0;
    private const long NowMs = 100;
    private static readonly Tenure Writer = new(new StoreId(1), 1);

    [Theory]
    [InlineData("Set", 200L, Never, Never)]
    [InlineData("Set", Never, 300, 300)]
    [InlineData("Keep", 200L, 300, 200)]
    [InlineData("Keep", Never, 300, Never)]
    [InlineData("Keep", null, 300, 300)]
    [InlineData("Extend", 200L, Never, 200)]
    [InlineData("Extend", 200L, 300, 300)]
    [InlineData("Extend", 400L, 300, 400)]
    [InlineData("Extend", Never, 300, Never)]
    [InlineData("Extend", null, 300, 300)]
    public void The_rule_chooses_between_the_present_expiry_and_the_own(string rule, long? present, long own, long chosen) =>
        Assert.Equal(chosen, Enum.Parse<ExpiryRule>(rule).Choose(present, own));

    [Fact]
    public void Of_siblings_the_latest_expiry_counts()
    {
        var held = Value(1, expiresMs: 500).Merge(Value(2, expiresMs: 200));
        Assert.Equal(500, UpdateOf(held).Replacing(held, NowMs).ExpiresMs);
    }

    [Fact]
    public void An_update_is_refused_if_the_value_that_it_has_read_has_expired_or_is_not_at_hand()
    {
        var (older, read) = (Value(1, Never), Value(2, expiresMs: NowMs + 1));
        var update = UpdateOf(older.Merge(read));
        Assert.Null(PutCondition.IfContext.WhyNot(read, UpdateOf(read), NowMs));
        Assert.Contains("has expired", PutCondition.IfContext.WhyNot(read, UpdateOf(read), NowMs + 2));
        Assert.Contains("lack a write", PutCondition.IfContext.WhyNot(older, update, NowMs));
    }

    private static VersionSet Value(long count, long expiresMs) =>
        VersionSet.Of(new Write(CausalContext.Empty, default, false, 0, 1, expiresMs), new Dot(Writer, count));

    private static Write UpdateOf(VersionSet read) => new(read.Clock, default, false, 0, 1) { Expiry = ExpiryRule.Extend };
}
