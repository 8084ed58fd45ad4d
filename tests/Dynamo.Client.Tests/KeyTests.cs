using System.Text;
using Dynamo.Client.Timing;
using Dynamo.Client.Turns;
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
    public void An_item_differs_from_its_plain_key_and_from_other_items()
    {
        var plain = new DynamoKey("a\0b", "shop");
        var item = plain with { Sort = "1" };
        DynamoKey[] keys = [plain, item, item with { Sort = "2" }, new("a\0", "shop") { Sort = "b1" }];
        Assert.Equal(keys.Length, keys.Distinct().Count());
        Assert.Equal(keys, keys.Select(key => DynamoKey.Of(key.ToStorageKey())));
        Assert.Equal(plain, item with { Sort = null });
    }

    [Fact]
    public void An_empty_sort_key_fails_its_requests() => Assert.Equal(
        "sort", Assert.Throws<DynamoBadRequestException>(() => new DynamoKey("cart") { Sort = "" }.ToStorageKey()).Field);

    [Fact]
    public async Task Only_operations_on_the_same_item_take_turns()
    {
        var turns = new KeyTurns(ClientClock.Real);
        var (item, first) = (new DynamoKey("cart") { Sort = "1" }, new TaskCompletionSource<DynamoResult<string>>());
        var done = new DynamoResult<string>("done", null);
        _ = turns.RunAsync(item, new Turn<string>(kind: null), _ => first.Task, Timeout.InfiniteTimeSpan, default);
        Task[] later = [.. new[] { item with { Sort = "2" }, "cart", item with { Sort = "1" } }
            .Select(key => turns.RunAsync(key, new Turn<string>(kind: null), _ => Task.FromResult(done), Timeout.InfiniteTimeSpan, default))];
        Assert.Equal([true, true, false], later.Select(operation => operation.IsCompleted));
        first.SetResult(done);
        await later[^1];
    }

    [Fact]
    public void The_default_key_is_empty() =>
        Assert.Contains("the key is empty", Assert.Throws<DynamoBadRequestException>(() => default(DynamoKey).ToStorageKey()).Message, StringComparison.Ordinal);
}
