using Dynamo.Core.Buckets;

namespace Dynamo.Client.Tests;

/// <summary>A program drops a bucket through the administrator.</summary>
public sealed class DropBucketTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private readonly DynamoKey _key = new("key", $"{Guid.NewGuid()}");

    [Fact]
    public async Task A_drop_deletes_the_keys_and_items_of_one_bucket_and_keeps_its_options()
    {
        var (item, other) = (_key with { Sort = "item" }, new DynamoKey("key", "other"));
        await node.Admin.ChangeBucketAsync(
            node.Address, _key.Bucket, options => options with { Conflicts = ConflictMode.LastWriteWins }, Timeout);
        foreach (var key in new[] { _key, item, other }) await node.Client.OverwriteAsync(key, new byte[1]);

        var drop = await node.Admin.DropBucketAsync(node.Address, _key.Bucket, Timeout);

        Assert.Equal(2, drop.Deleted);
        Assert.Empty(drop.Unreached);
        Assert.False(await IsFoundAsync(_key));
        Assert.False(await IsFoundAsync(item));
        Assert.True(await IsFoundAsync(other));
        var unchanged = await node.Admin.ChangeBucketAsync(node.Address, _key.Bucket, options => options, Timeout);
        Assert.Equal(ConflictMode.LastWriteWins, unchanged.Options.Conflicts);
    }

    [Fact]
    public async Task A_protected_bucket_keeps_its_keys()
    {
        await node.Client.OverwriteAsync(_key, new byte[1]);
        await node.Admin.SetProtectedAsync(node.Address, _key.Bucket, isProtected: true, Timeout);

        var refusal = await Assert.ThrowsAsync<DynamoBadRequestException>(
            () => node.Admin.DropBucketAsync(node.Address, _key.Bucket, Timeout));

        Assert.Contains("is protected", refusal.Message, StringComparison.Ordinal);
        Assert.True(await IsFoundAsync(_key));
    }

    [Fact]
    public async Task A_drop_that_is_cancelled_before_it_starts_deletes_nothing()
    {
        await node.Client.OverwriteAsync(_key, new byte[1]);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => node.Admin.DropBucketAsync(node.Address, _key.Bucket, Timeout, new CancellationToken(canceled: true)));

        Assert.True(await IsFoundAsync(_key));
    }

    [Fact]
    public async Task An_empty_name_is_refused() => await Assert.ThrowsAsync<DynamoBadRequestException>(
        () => node.Admin.DropBucketAsync(node.Address, "", Timeout));

    [Fact]
    public async Task The_timeout_may_exceed_the_longest_of_a_client()
    {
        var drop = await node.Admin.DropBucketAsync(node.Address, _key.Bucket, 2 * DynamoClient.LongestTimeout);

        Assert.Equal(0, drop.Deleted);
    }

    private async Task<bool> IsFoundAsync(DynamoKey key) => (await node.Client.GetAsync(key)).IsFound;
}
