namespace Dynamo.Client.Tests.Rude;

public sealed class PublicCallTests
{
    [Fact]
    public void The_rude_caller_draws_every_public_call_that_is_not_excused() => Assert.Empty(
        PublicCalls.All().Where(call => !PublicCalls.IsDrawn(call) && !PublicCalls.IsExcused(call)).Select(PublicCalls.NameOf));

    [Fact]
    public void Every_excuse_names_a_call_that_is_not_drawn() => Assert.Empty(
        PublicCalls.Excused.Keys.Except(PublicCalls.All().Where(call => !PublicCalls.IsDrawn(call))
            .SelectMany(call => new[] { call.DeclaringType!.Name, PublicCalls.NameOf(call) })));
}
