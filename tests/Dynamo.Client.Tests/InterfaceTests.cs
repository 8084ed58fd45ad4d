using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Dynamo.Client.Schema;
using Dynamo.Client.Typed;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Client.Tests;

/// <summary>A program needs only <see cref="IDynamoClient"/>, and may decorate or mock it.</summary>
public sealed class InterfaceTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly IndexQuery Oslo = new("Oslo") { CatchUp = true };

    [Fact]
    public async Task A_typed_lookup_behind_a_decorator_leaves_out_a_key_whose_resolved_value_lacks_the_term()
    {
        await node.Cluster.DeclareIndexAsync("users", "city", new("city"));
        var users = new Decorator(node.Client).Bucket(
            "users", DynamoCodec.Document<User>(), ConflictResolver.LastWriter<User, int>(user => user.Version));
        await users.OverwriteAsync("stays", new("Oslo", 1));
        await users.PutAsync("moves", new("Oslo", 1), DynamoContext.None);
        await users.PutAsync("moves", new("Rome", 2), DynamoContext.None);

        Assert.Equal("stays", (await users.DeclaredIndex("city").FindAsync(Oslo).SingleAsync()).Key);
        Assert.NotEqual(IndexState.Building, (await users.DeclaredIndex("city").StatusAsync()).State);
    }

    [Fact]
    public async Task The_client_pages_through_a_lookup_without_a_cast_to_its_interface()
    {
        await node.Cluster.DeclareIndexAsync("paged", "city", new("city"));
        var users = node.Client.Bucket("paged", DynamoCodec.Document<User>());
        await users.OverwriteAsync("ann", new("Oslo", 1));
        await users.OverwriteAsync("bob", new("Oslo", 1));
        var query = Oslo with { Limit = 1 };

        var first = await node.Client.FindPageAsync("paged", "city", query);
        var second = await node.Client.FindPageAsync("paged", "city", query, first.Next!);

        DynamoKey[] expected = [new("ann", "paged"), new("bob", "paged")];
        Assert.Equal(expected.ToHashSet(), [Assert.Single(first.Items).Key, Assert.Single(second.Items).Key]);
    }

    [Fact]
    public async Task A_mock_answers_a_lookup_with_a_page()
    {
        var mock = DispatchProxy.Create<IDynamoClient, OnePage>();

        var match = await mock.Bucket("users", DynamoCodec.Document<User>()).DeclaredIndex("city").FindAsync("Oslo")
            .SingleAsync();

        Assert.Equal(("u1", "Oslo"), (match.Key, match.Value.City));
        Assert.Single((await mock.DeclaredIndex("users", "city").FindPageAsync("Oslo")).Items);
    }

    [Fact]
    public async Task An_injected_decorator_serves_buckets_and_health_checks()
    {
        await node.Cluster.DeclareIndexAsync("old", "city", new("city"));
        await node.Client.DeclaredIndex("old", "city").FindPageAsync(Oslo);
        var services = new ServiceCollection().AddLogging()
            .AddSingleton(_ => DynamoClient.Create(node.Cluster.ClientOptions))
            .AddSingleton<IDynamoClient>(provider => new ForwardingClient(provider.GetRequiredService<DynamoClient>()))
            .AddDynamoBucket("old", DynamoCodec.Text);
        services.AddHealthChecks().AddDynamo().AddDynamoDeclaredIndex("old", "city");
        await using var provider = services.BuildServiceProvider();
        var old = provider.GetRequiredService<DynamoBucket<string>>();

        Assert.True((await old.TryPutIfAbsentAsync("k", "v")).IsDone);
        Assert.Equal(
            FailureCodes.NotLinearizable, (await old.RequireLinearizable().TryOverwriteAsync("k", "w")).Error?.Code);
        Assert.NotEqual(HealthStatus.Unhealthy,
            (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task An_update_never_renames_the_field_of_an_index()
    {
        await node.Cluster.DeclareIndexAsync("pascal", "city", new("City"));
        await node.Client.OverwriteAsync(new("u1", "pascal"), """{"City":"Oslo"}"""u8.ToArray());
        await node.Client.DeclaredIndex("pascal", "city").FindPageAsync(Oslo);
        // A running client learns of an index only with its next directory.
        await using var client = await node.Cluster.ConnectAsync();
        var renaming = client.Bucket("pascal", DynamoCodec.Document<User>().AllowRespelling());
        var keeping = client.Bucket("pascal", DynamoCodec.Document<User>(Codecs.DeclaredNames.Options));

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => renaming.UpdateAsync("u1", user => user!));
        await keeping.UpdateAsync("u1", user => user!);

        Assert.Contains("would rename the field City to city", refusal.Message, StringComparison.Ordinal);
        Assert.Single((await node.Client.DeclaredIndex("pascal", "city").FindPageAsync(Oslo)).Items);
    }

    [Fact]
    public async Task The_try_twins_of_a_typed_bucket_return_a_failed_condition()
    {
        var items = node.Client.Bucket("twins", DynamoCodec.Text).Collection("k");
        var first = (await items.TryPutIfAbsentAsync("a", "1")).Value!.Context;
        var second = (await items.TryOverwriteAsync("a", "2")).Value!.Context;

        Assert.IsType<DynamoConditionException>((await items.TryPutIfAbsentAsync("a", "3")).Error);
        Assert.IsType<DynamoConditionException>((await items.TryPutIfUnchangedAsync("a", "3", first)).Error);
        Assert.IsType<DynamoConditionException>((await items.TryDeleteIfUnchangedAsync("a", first)).Error);
        Assert.True((await items.TryDeleteAsync("a", second)).IsDone);
        Assert.False((await items.GetAsync("a")).IsFound);
    }

    [Fact]
    public async Task Its_converter_writes_a_map_as_JSON_in_the_format_of_HTTP()
    {
        await node.Client.ApplyAsync("cart", DynamoUpdate.Map([new("apple", DynamoUpdate.Increment(2))]));
        var options = new JsonSerializerOptions { Converters = { new MapDataJsonConverter() } };

        var json = JsonSerializer.Serialize(await node.Client.GetMapAsync("cart"), options);

        Assert.Equal("""[{"field":"apple","type":"counter","value":2}]""", json);
    }

    [Fact]
    public void Without_its_converter_a_map_has_the_JSON_of_0_11_0()
    {
        const string Empty = """{"Fields":{},"TypeName":"map"}""";
        var map = new MapData(
            new Dictionary<DynamoField, DynamoData> { [new("a", DynamoFieldType.Counter)] = new CounterData(1) });
        var options = new JsonSerializerOptions { Converters = { new FieldNames() } };

        Assert.Equal(Empty, JsonSerializer.Serialize(JsonSerializer.Deserialize<MapData>(Empty)));
        Assert.Equal(
            """{"Fields":{"a":{"TypeName":"counter"}},"TypeName":"map"}""", JsonSerializer.Serialize(map, options));
    }

    [Fact]
    public async Task The_item_of_a_lookup_equals_one_of_its_key_and_result()
    {
        await node.Cluster.DeclareIndexAsync("equal", "city", new("city"));
        await node.Client.Bucket("equal", DynamoCodec.Document<User>()).OverwriteAsync("k", new("Oslo"));

        var item = await node.Client.DeclaredIndex("equal", "city").FindAsync(Oslo).SingleAsync();

        Assert.Equal(new DynamoItem(item.Key, item.Result), item);
    }

    [Fact]
    public async Task A_null_that_worked_in_0_11_0_still_works()
    {
        await node.Client.OverwriteAsync(new("k", "no-codec"), "v"u8.ToArray());

        Assert.Equal(DynamoContext.None, DynamoContext.Parse(null!));
        Assert.True(await node.Client.Bucket<string>("no-codec", null!).RemoveAsync("k"));
    }

    [Fact]
    public async Task Every_call_names_a_null_argument()
    {
        await node.Cluster.DeclareIndexAsync("nulls", "city", new("city"));
        var bucket = node.Client.Bucket("nulls", DynamoCodec.Text);
        object[] targets =
            [node.Client, bucket, bucket.Collection("k"), bucket.DeclaredIndex("city"),
                node.Client.DeclaredIndex("nulls", "city"), bucket.Ledger("k", bucket, _ => null, (text, _) => text)];
        var nullability = new NullabilityInfoContext();
        var calls = (
            from target in targets
            from open in target.GetType()
                .GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly)
            let method = open.IsGenericMethod ? open.MakeGenericMethod(typeof(string)) : open
            from parameter in method.GetParameters()
            where !parameter.ParameterType.IsValueType
                && (parameter.Name == "value" || nullability.Create(parameter).WriteState == NullabilityState.NotNull)
            select (target, method, parameter)).ToArray();
        List<string> unnamed = [];

        foreach (var (target, method, parameter) in calls)
        {
            object?[] arguments =
                [.. method.GetParameters().Select(other => other == parameter ? null : SampleOf(other))];
            var error = await Record.ExceptionAsync(
                () => CallAsync(target, method, arguments).WaitAsync(TimeSpan.FromSeconds(30)));
            if ((error as ArgumentNullException)?.ParamName != parameter.Name)
                unnamed.Add($"{target.GetType().Name}.{method.Name}({parameter.Name}): {error?.Message}");
        }

        Assert.NotEmpty(calls);
        Assert.True(unnamed.Count == 0, string.Join('\n', unnamed));
    }

    private static async Task CallAsync(object target, MethodInfo method, object?[] arguments)
    {
        var result = method.Invoke(target, BindingFlags.DoNotWrapExceptions, null, arguments, null);
        if (result is Task task) await task;
        if (result is IAsyncEnumerable<object> objects) await objects.AnyAsync();
        if (result is IAsyncEnumerable<DynamoKey> keys) await keys.AnyAsync();
    }

    private object? SampleOf(ParameterInfo parameter)
    {
        if (parameter.HasDefaultValue) return parameter.DefaultValue;
        object[] samples =
        [
            parameter.Name == "token" ? "" : "nulls",
            new DynamoKey("k"), (DynamoSortKey)"s", new DynamoQuery("k"), Oslo,
            (Func<string?, string>)(_ => "v"), (Func<string?, bool>)(_ => true),
            node.Client.Bucket("nulls", DynamoCodec.Text), (Func<string?, (string, string)>)(_ => ("v", "v")),
            (Func<string, OperationLog?>)(_ => null), (Func<string, OperationLog, string>)((text, _) => text),
        ];
        return Array.Find(samples, parameter.ParameterType.IsInstanceOfType);
    }

    public sealed record User(string City, int Version = 0);

    public class OnePage : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => Task.FromResult(
            new DeclaredIndexPage(
                [new(new("u1", "users"), new(["""{"city":"Oslo"}"""u8.ToArray()], default, 1))],
                Next: null, new("city")));
    }

    private sealed class FieldNames : JsonConverter<DynamoField>
    {
        public override DynamoField Read(
            ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, DynamoField value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Name);

        public override void WriteAsPropertyName(
            Utf8JsonWriter writer, DynamoField value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.Name);
    }

    private sealed class Decorator(DynamoClient client) : ForwardingClient(client), IDynamoClient
    {
        private IDynamoClient Inner => client;

        // Rebuilds the query and the page from their public parts, as a cache or a proxy does.
        async Task<DeclaredIndexPage> IDynamoClient.FindPageAsync(
            string bucket, string index, IndexQuery query, string token, CancellationToken cancellation)
        {
            var rebuilt = new IndexQuery(query.Term) { CatchUp = query.CatchUp, Limit = query.Limit };
            var (items, next, declaration) = await Inner.FindPageAsync(bucket, index, rebuilt, token, cancellation);
            return new([.. items.Select(item => new DynamoItem(item.Key, item.Result))], next, declaration);
        }
    }
}
