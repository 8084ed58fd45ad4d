using System.Reflection;
using Dynamo.Client.Typed;
using Dynamo.Cluster.Tests;

namespace Dynamo.Client.Tests;

public sealed class DecoratorTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Theory]
    [InlineData("")]
    [InlineData("tenant-")]
    public async Task An_update_reports_the_TTL_of_the_bucket_that_it_has_reached(string prefix)
    {
        var bucket = $"{prefix}sessions";
        await node.Admin.ChangeBucketAsync(node.Address, bucket, options => options with { TtlMs = (long)Hour.TotalMilliseconds }, Limit);
        await Waiting.UntilAsync(() => Task.FromResult(node.Client.TtlOf(bucket) == Hour), Limit);

        var created = await Decorated(prefix).Bucket("sessions", DynamoCodec.Text).UpdateAsync("ann", _ => "new");

        Assert.Equal(Hour, created.Ttl);
    }

    [Fact]
    public async Task Updates_through_decorators_with_different_prefixes_stay_apart()
    {
        await node.Admin.SetLinearizableAsync(node.Address, "counts", isLinearizable: true, Limit);
        await Waiting.UntilAsync(() => Task.FromResult(node.Client.IsLinearizable("counts")), Limit);
        string[] prefixes = ["", "other-"];
        var buckets = Array.ConvertAll(prefixes, prefix => Decorated(prefix).Bucket("counts", DynamoCodec.Text));

        await Task.WhenAll(buckets[0].UpdateAsync("k", text => text + "a"), buckets[1].UpdateAsync("k", text => text + "b"));

        Assert.Equal("a", (await buckets[0].GetAsync("k")).Value);
        Assert.Equal("b", (await buckets[1].GetAsync("k")).Value);
    }

    [Fact]
    public async Task A_decorator_never_gets_a_put_whose_value_the_client_would_not_copy()
    {
        var mock = DispatchProxy.Create<IDynamoClient, TypedCallsTests.ScriptedClient>();

        await mock.Bucket("notes", DynamoCodec.Text).PutAsync("k", "text", DynamoContext.None);

        Assert.False(Assert.Single(((TypedCallsTests.ScriptedClient)mock).Writes) is { Library.OwnsValue: true });
    }

    private IDynamoClient Decorated(string prefix)
    {
        var client = DispatchProxy.Create<IDynamoClient, Prefixing>();
        ((Prefixing)client).Inner = node.Client;
        ((Prefixing)client).Prefix = prefix;
        return client;
    }

    public class Prefixing : DispatchProxy
    {
        internal IDynamoClient? Inner { get; set; }

        internal string Prefix { get; set; } = "";

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            if (args is [DynamoKey key, ..]) args[0] = new DynamoKey(key.Bytes, Prefix + key.Bucket);
            return targetMethod!.Invoke(Inner, args);
        }
    }
}
