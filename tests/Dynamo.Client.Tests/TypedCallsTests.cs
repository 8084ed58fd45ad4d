using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Typed;
using Dynamo.Core.Versioning;

namespace Dynamo.Client.Tests;

/// <summary>Typed buckets, batches and data type reads over scripted gets.</summary>
public sealed partial class TypedCallsTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly GetResult Missing = Holding();
    private readonly IDynamoClient _client = DispatchProxy.Create<IDynamoClient, ScriptedClient>();

    private ScriptedClient Script => (ScriptedClient)_client;

    private DynamoBucket<string> Texts => _client.Bucket("shop", DynamoCodec.Text);

    [Fact]
    public async Task Equal_siblings_are_no_conflict()
    {
        Answer(Holding("a", "a"), Holding("a", "a"), Holding("a", "a", "b"));
        Assert.Equal(new Versioned<string>(true, "a", default, 2), await Texts.GetAsync("k"));
        var adding = _client.Bucket("shop", DynamoCodec.Text, ConflictResolver.Of<string>(string.Concat));
        Assert.Equal("aa", (await adding.GetAsync("k")).Value);
        await Assert.ThrowsAsync<DynamoConflictException>(() => Texts.GetAsync("k"));
    }

    [Fact]
    public async Task Every_put_stores_the_type_of_the_codec_unless_it_names_one()
    {
        var numbers = _client.Bucket("shop", DynamoCodec.Document<int>());
        Answer(Missing);
        await numbers.PutAsync("k", 1, default);
        await numbers.OverwriteAsync("k", 1);
        await numbers.PutIfAbsentAsync("k", 1);
        await numbers.PutIfUnchangedAsync("k", 1, default);
        await numbers.UpdateAsync("k", n => n + 1);
        await numbers.PutAsync("k", 1, default, new RequestSettings { ContentType = "text/x" });
        Assert.Equal([.. Enumerable.Repeat("application/json", 5), "text/x"], Script.Writes.Select(w => w?.ContentType));
    }

    [Fact]
    public async Task An_update_keeps_the_content_type()
    {
        var stored = Holding("a") with { Metadata = [new("text/csv", "identity", null)] };
        Answer(stored, stored);
        await Texts.UpdateAsync("k", text => text + "b");
        await Texts.UpdateAsync("k", text => text + "b", new RequestSettings { ContentType = "text/x" });
        var kept = new RequestSettings(Ttl: TimeSpan.Zero) { ContentType = "text/csv", ContentEncoding = "identity", Library = new() { Expiry = ExpiryRule.Extend } };
        Assert.Equal([kept, kept with { ContentType = "text/x" }], Script.Writes);
    }

    [Fact]
    public async Task An_update_can_keep_the_expiry()
    {
        Answer(Expiring(Hour / 2, Hour), Expiring(Hour, null), Missing);
        for (var i = 0; i < 3; i++) await Texts.UpdateKeepingTtlAsync("k", _ => "b", new RequestSettings(Ttl: 5 * Hour));
        Assert.InRange(Script.Writes[0]!.Ttl!.Value, 0.9 * Hour, Hour);
        Assert.Equal([TimeSpan.Zero, 5 * Hour], Script.Writes.Skip(1).Select(write => write!.Ttl));
    }

    [Fact]
    public async Task An_update_does_not_bring_back_a_value_that_has_expired_since_its_get()
    {
        Answer(Expiring(TimeSpan.Zero), Missing);
        var updated = await Texts.UpdateKeepingTtlAsync("k", text => text + "b", new RequestSettings(Ttl: Hour));
        Assert.Equal(("b", Hour), (updated.Value, Assert.Single(Script.Writes)!.Ttl));
    }

    [Fact]
    public async Task An_update_that_names_a_ttl_sets_it()
    {
        Answer(Expiring(Hour));
        await Texts.UpdateAsync("k", text => text + "b", new RequestSettings(Ttl: Hour / 2));
        Assert.Equal((Hour / 2, ExpiryRule.Set), (Script.Writes[0]!.Ttl, Script.Writes[0]!.Library.Expiry));
    }

    [Fact]
    public async Task An_update_that_loses_each_try_fails_as_overloaded()
    {
        Answer(Missing, Missing);
        for (var i = 0; i < 2; i++) Script.WriteFailures.Enqueue(new DynamoConditionException("the key has changed", default));
        var error = await Assert.ThrowsAsync<DynamoOverloadedException>(() => Texts.UpdateAsync("k", _ => "b", maxTries: 2));
        Assert.Equal((2, false), (Script.Writes.Count, error.MayHaveTakenEffect));
    }

    [Fact]
    public async Task A_batch_keeps_the_order_of_its_keys()
    {
        var lastAsked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] keys = [.. Enumerable.Range(0, 200).Select(i => $"{i}"), "7", "missing"];
        Script.Get = async key =>
        {
            var text = Encoding.UTF8.GetString(key.Bytes.Span);
            if (text == "missing") lastAsked.TrySetResult();
            if (text == "0") await lastAsked.Task;
            return text == "missing" ? Missing : Holding(text);
        };
        Assert.Equal(keys, (await Texts.GetBatchAsync(keys)).Select(got => got.Value ?? "missing"));
        Assert.Equal([false, true], (await _client.GetBatchAsync(["missing", "1"])).Select(got => got.IsFound));
    }

    [Fact]
    public async Task A_batch_throws_its_first_failure()
    {
        Answer(Holding("a", "b"));
        await Assert.ThrowsAsync<DynamoConflictException>(() => Texts.GetBatchAsync(["k"]));
    }

    [Fact]
    public async Task A_missing_key_reads_as_the_empty_value_of_each_data_type()
    {
        Script.Get = _ => Task.FromResult(Missing);
        Assert.Equal(0, await _client.GetCounterAsync("k"));
        Assert.Empty((await _client.GetSetAsync("k")).Elements);
        Assert.Empty((await _client.GetMapAsync("k")).Fields);
        Assert.Null((await _client.GetRegisterAsync("k")).Value);
        Assert.False(await _client.GetFlagAsync("k"));
    }

    [Fact]
    public async Task A_data_type_is_read_in_its_bucket_and_not_as_another_type()
    {
        Script.Get = key => Task.FromResult(key.Bucket == "stats" ? Missing with { Data = [new CounterData(5)] } : Holding("a"));
        Assert.Equal(5, await _client.GetCounterAsync(new DynamoKey("k", "stats")));
        var other = await Assert.ThrowsAsync<DynamoFormatException>(() => _client.GetSetAsync(new DynamoKey("k", "stats")));
        Assert.Equal("expected a set, but the key holds a counter", other.Message);
        await Assert.ThrowsAsync<DynamoFormatException>(() => _client.GetCounterAsync("k"));
    }

    private static GetResult Holding(params string[] values) =>
        new([.. values.Select(value => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(value))], default, 2);

    private static GetResult Expiring(params TimeSpan?[] ttls) =>
        Holding([.. ttls.Select(_ => "a")]) with { Metadata = [.. ttls.Select(ttl => new ValueMetadata(null, null, ttl))] };

    private void Answer(params GetResult[] results)
    {
        var remaining = new Queue<GetResult>(results);
        Script.Get = _ => Task.FromResult(remaining.Dequeue());
    }

    /// <summary>Answers gets by a function, and records the settings of every other call.</summary>
    public class ScriptedClient : DispatchProxy
    {
        internal Func<DynamoKey, Task<GetResult>>? Get { get; set; }

        internal List<RequestSettings?> Writes { get; } = [];

        /// <summary>The exceptions that the next writes end with.</summary>
        internal Queue<Exception> WriteFailures { get; } = [];

        /// <summary>Each call's method and first argument.</summary>
        internal ConcurrentQueue<(string Method, object? Subject)> Calls { get; } = [];

        /// <summary>The response to listings and queries.</summary>
        internal QueryPage Page { get; set; } = new([], null);

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Calls.Enqueue((targetMethod!.Name, args![0]));
            switch (targetMethod.Name)
            {
                case nameof(IDynamoClient.GetAsync): return Get!((DynamoKey)args[0]!);
                case nameof(IDynamoClient.RemoveAsync): return Task.FromResult(true);
                case nameof(IDynamoClient.QueryAsync): return Page.Items.ToAsyncEnumerable();
                case nameof(IDynamoClient.QueryPageAsync): return Task.FromResult(Page with { Next = $"after {args[1]}" });
                case nameof(IDynamoClient.ListAsync): return Page.Items.Select(item => item.Key).ToAsyncEnumerable();
            }
            Writes.Add(args.OfType<RequestSettings>().SingleOrDefault());
            if (WriteFailures.TryDequeue(out var failure)) return Task.FromException<PutResult>(failure);
            return Task.FromResult(new PutResult(default, 2, []));
        }
    }
}
