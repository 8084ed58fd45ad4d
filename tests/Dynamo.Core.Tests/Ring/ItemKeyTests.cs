using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Tests.Ring;

public sealed class ItemKeyTests
{
    private static readonly byte[] Alphabet = [0, 1, 0x7f, 0x80, 0xff];

    [Fact]
    public void The_bytes_and_the_token_of_an_item_never_change()
    {
        var item = StorageKey.Of("b", "a\0z"u8, "s"u8);
        Assert.Equal(("81626100ff7a000173", "ac6d277fbc6ef4f8"), (Convert.ToHexStringLower(item.Encoded), $"{item.Token}"));
    }

    [Theory]
    [InlineData("80610001", "no sort key")]
    [InlineData("80000173", "no key")]
    [InlineData("806173", "no terminator")]
    [InlineData("806100", "half a terminator")]
    [InlineData("80610002000173", "an unknown escape")]
    [InlineData("85610001", "a bucket beyond the end")]
    [InlineData("c161000173", "a bucket name that is too long")]
    public void A_malformed_item_is_refused(string hex, string flaw) =>
        Assert.False(StorageKey.IsEncoded(Convert.FromHexString(hex)), flaw);

    [Fact]
    public void Items_keep_their_parts_share_a_partition_and_match_the_prefixes_of_their_key()
    {
        var random = new Random(1);
        for (var run = 0; run < 2000; run++)
        {
            var (bucket, key, sort, prefix) = (run % 2 == 0 ? "default" : "b", Bytes(1), Bytes(1), Bytes(0));
            var item = StorageKey.FromEncoded(StorageKey.Of(bucket, key, sort).Encoded);
            Assert.Equal(bucket, item.Bucket);
            Assert.Equal(key, item.Key.ToArray());
            Assert.Equal(sort, item.SortKey.ToArray());
            Assert.Equal(item.Token.PartitionOf(1 << 14), item.WithSortKey(Bytes(1)).Token.PartitionOf(1 << 14));
            Assert.Equal(RecordChange.BucketOf(StorageKey.Of(bucket, key).Encoded), RecordChange.BucketOf(item.Encoded));
            Assert.Equal(
                key.AsSpan().StartsWith(prefix), new KeyPrefix(StorageKey.EncodedStart(bucket, prefix)).Matches(item));

            var range = SortRange.All.StartingWith(prefix);
            Assert.Equal(sort.AsSpan().StartsWith(prefix), !range.AtLeast(sort).AtMost(sort).IsEmpty);
        }

        byte[] Bytes(int min) => random.GetItems(Alphabet, random.Next(min, 4));
    }
}
