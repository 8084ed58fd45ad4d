using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Ring;
using Dynamo.Tests.Support;

namespace Dynamo.Protocol.Tests;

public sealed class LegacyTextsTests(SerializerFixture fixture) : SerializerTest(fixture)
{
    [Fact]
    public void An_uncoded_failure_is_read_with_the_fields_of_a_coded_one()
    {
        var limits = new RequestLimits(MaxKeyBytes: 1, MaxValueBytes: 1);
        Violation?[] violations =
        [
            limits.Validate(StorageKey.Of("ab"), 0), limits.Validate(StorageKey.Of("a"), 2), BucketOptions.ValidateTtl(1),
            new QuorumOverrides(PW: 17).Validate(), new("ttl = 5 ms is not from 1 s to 100 years", Code: FailureCodes.Unsupported),
            new("the key has 3 siblings of 9 bytes together", Code: FailureCodes.RecordTooLarge),
        ];
        Assert.All(violations, bad => Assert.Equal(bad, Received(RequestFailed.Of(1, bad!)).Violation));
    }

    [Theory]
    [InlineData("the condition could not be checked, so nothing was written: 1 of 2", false, false)]
    [InlineData("the value could not be read, so nothing was written: 1 of 2", false, false)]
    [InlineData("the value could not be read, so nothing was written: 1 of 2", true, true)]
    [InlineData("1 of 2", false, true)]
    public void Only_an_uncoded_failure_is_judged_by_its_text(string reason, bool isCoded, bool mayBeWritten) =>
        Assert.Equal(mayBeWritten, Received(new(1, FailureKind.QuorumNotMet, reason) { IsCoded = isCoded }).MayBeWritten);

    private RequestFailed Received(RequestFailed sent) =>
        (RequestFailed)((ClientReplies)Serializer.FromBinary(Bytes(new ClientReplies([sent], 0)), "C2.1")).Replies[0];
}
