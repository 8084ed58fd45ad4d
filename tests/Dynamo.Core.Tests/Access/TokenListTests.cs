using System.Security.Cryptography;
using Dynamo.Core.Access;

namespace Dynamo.Core.Tests.Access;

public sealed class TokenListTests
{
    [Theory]
    [InlineData("admin never night shift 00", "the number of space-separated fields is 5")]
    [InlineData("Admin never ops 00", "the role is neither 'client' nor 'admin'")]
    [InlineData("admin 31.12.2027 ops 00", "the expiry is neither a date (YYYY-MM-DD) nor 'never'")]
    [InlineData("admin never ops 00", "the hash is not a SHA-256 of 64 hex digits")]
    public void An_error_names_its_cause(string line, string cause) => Assert.Equal(
        $"line 1: expected 'role expiry name hash', but {cause}",
        Assert.Throws<FormatException>(() => TokenList.Parse([line])).Message);

    [Fact]
    public void A_comment_may_follow_the_hash() =>
        Assert.Equal("#1", TokenList.Parse([$"client never #1 {Hash("t"u8)} # billing"]).Find("t")?.Name);

    [Fact]
    public void The_empty_token_is_never_valid() =>
        Assert.Null(TokenList.Parse([$"admin never ops {Hash([])}"]).Find(""));

    private static string Hash(ReadOnlySpan<byte> token) => Convert.ToHexString(SHA256.HashData(token));
}
