using Dynamo.Client.Typed;
using Dynamo.Core.Versioning;

namespace Dynamo.Client.Tests;

/// <summary>Updates that may decline to write.</summary>
public sealed partial class TypedCallsTests
{
    [Fact]
    public async Task A_declined_update_writes_nothing_and_returns_the_value_that_it_read()
    {
        Answer(Holding("sold", "sold"), Missing);

        var sold = await Texts.UpdateIfAsync("k", text => text == "free", _ => throw new InvalidOperationException());
        var missing = await Texts.UpdateIfAsync("k", text => text is not null, _ => throw new InvalidOperationException());

        Assert.False(sold.IsWritten);
        Assert.Equal(new Versioned<string>(true, "sold", default, 2), sold.Current);
        Assert.False(missing.IsWritten);
        Assert.False(missing.Current.IsFound);
        Assert.Empty(Script.Writes);
    }

    [Fact]
    public async Task An_update_whose_condition_holds_writes_and_can_keep_the_expiry()
    {
        Answer(Expiring(Hour), Expiring(Hour));

        var outcome = await Texts.UpdateIfAsync("k", text => text == "a", text => text + "b");
        await Texts.UpdateIfAsync("k", text => text == "a", text => text + "b", keepsTtl: true);

        Assert.True(outcome.IsWritten);
        Assert.Equal("ab", outcome.Current.Value);
        Assert.Equal([ExpiryRule.Extend, ExpiryRule.Keep], Script.Writes.Select(write => write!.Library.Expiry));
        Assert.All(Script.Writes, write => Assert.InRange(write!.Ttl!.Value, 0.9 * Hour, Hour));
    }

    [Fact]
    public async Task An_update_that_lost_a_race_tests_its_condition_on_the_winner_s_value()
    {
        Answer(Holding("free"), Holding("sold to ann"));
        Script.WriteFailures.Enqueue(new DynamoConditionException("the key has changed", default));

        var outcome = await Texts.UpdateIfAsync("k", text => text == "free", _ => "sold to bob");

        Assert.False(outcome.IsWritten);
        Assert.Equal("sold to ann", outcome.Current.Value);
        Assert.Single(Script.Writes);
    }
}
