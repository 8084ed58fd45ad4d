namespace Dynamo.Client.Tests;

/// <summary>Which failures a retry may cure.</summary>
public sealed class TransientErrorTests
{
    [Fact]
    public void Outages_and_overload_are_transient_also_if_a_retry_is_not_safe()
    {
        DynamoException[] errors =
        [
            new DynamoOverloadedException(""),
            new DynamoUnavailableException(""),
            new DynamoUnavailableException("") { IsTimeout = true, MayHaveTakenEffect = true },
            new DynamoQuorumException("", needed: 2, had: 1) { MayHaveTakenEffect = true },
        ];

        Assert.All(errors, error => Assert.True(error.IsTransient));
    }

    [Fact]
    public void Refusals_and_writes_that_must_not_be_repeated_are_not_transient()
    {
        DynamoException[] errors =
        [
            new DynamoBadRequestException(""),
            new DynamoBadContextException(""),
            new DynamoCursorExpiredException(""),
            new DynamoConditionException("", DynamoContext.None),
            new DynamoConflictException(siblings: 2),
            new DynamoFormatException("", DynamoContext.None),
            new DynamoUpdateException(""),
            new DynamoStaleException("key", TimeSpan.Zero),
            new DynamoReplicationException("", receipt: null!, missing: []),
        ];

        Assert.All(errors, error => Assert.False(error.IsTransient));
    }
}
