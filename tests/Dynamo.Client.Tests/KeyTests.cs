using System.Text;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Tests;

public sealed class KeyTests
{
    [Theory]
    [InlineData("cart", "default")]
    [InlineData("größe", "Käufe")]
    public void A_key_of_text_is_that_of_its_bytes_and_the_one_that_nodes_store(string text, string bucket)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var key = new DynamoKey(text, bucket);
        Assert.Equal(bytes, key.Bytes.ToArray());
        Assert.Equal(new DynamoKey(bytes, bucket), key);
        Assert.Equal(StorageKey.Of(bucket, bytes), DynamoClient.Stored(key));
    }

    [Fact]
    public void A_key_stays_as_it_is_when_its_caller_reuses_the_bytes()
    {
        var bytes = "cart"u8.ToArray();
        var key = new DynamoKey(bytes);
        bytes[0] = (byte)'p';
        Assert.Equal("cart", key.ToString());
    }

    [Theory]
    [InlineData("", 1, "the key is empty")]
    [InlineData("cart", 0, "(got 0)")]
    [InlineData("cart", 300, "(got 300)")]
    public void A_wrong_key_can_be_made_and_read_and_fails_its_requests(string text, int bucketBytes, string reason)
    {
        var key = new DynamoKey(text, new string('b', bucketBytes));
        Assert.Equal(text, Encoding.UTF8.GetString(key.Bytes.Span));
        Assert.Contains(reason, Assert.Throws<DynamoBadRequestException>(() => key.ToStorageKey()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_default_key_is_empty() =>
        Assert.Contains("the key is empty", Assert.Throws<DynamoBadRequestException>(() => default(DynamoKey).ToStorageKey()).Message, StringComparison.Ordinal);
}
