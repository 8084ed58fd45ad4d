using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

/// <summary>Puts of many values, some of which the codec refuses.</summary>
public sealed partial class TypedCallsTests
{
    private const string RefusedText = "\ud83d";

    private DynamoBucket<string> Documents => _client.Bucket("shop", DynamoCodec.Document<string>());

    [Fact]
    public async Task A_refused_value_fails_its_key_and_then_the_call_but_no_other_put()
    {
        var values = Enumerable.Range(0, 200).ToDictionary(i => $"c{i}", i => i is 3 or 100 ? RefusedText : "thanks");
        List<KeyResult<PutResult>> results = [];

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(async () =>
        {
            await foreach (var result in Documents.PutManyAsync(values)) results.Add(result);
        });

        var failed = results.FindAll(result => !result.IsDone);
        Assert.Equal(values.Count, results.Count);
        Assert.Equal(values.Count - 2, Script.Writes.Count);
        Assert.Equal(["c3", "c100"], failed.Select(result => result.Key));
        Assert.Equal("value", Assert.IsType<DynamoBadRequestException>(failed[0].Error).Field);
        Assert.Equal(failed[0].Error!.Message, refusal.Message);
    }

    [Fact]
    public async Task Any_exception_of_a_codec_is_the_error_of_its_item_and_the_first_is_rethrown_unchanged()
    {
        var values = Enumerable.Range(0, 200).Select(i => new KeyValuePair<DynamoSortKey, int>($"s{i}", i));
        var codec = new ThrowingCodec();
        List<ItemResult<PutResult>> results = [];

        var thrown = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
        {
            await foreach (var result in _client.Bucket("shop", codec).Collection("c17").PutManyAsync(values))
                results.Add(result);
        });

        Assert.Same(codec.Thrown[0], thrown);
        Assert.Equal(200, results.Count);
        Assert.Equal(["s0", "s100"], results.Where(result => !result.IsDone).Select(result => $"{result.Sort}"));
    }

    [Fact]
    public async Task Bad_keys_and_null_values_end_no_other_put()
    {
        KeyValuePair<string, string>[] values =
            [new(RefusedText, "a"), new(null!, "a"), new("null", null!), new("cut", RefusedText), new("good", "a")];
        List<KeyResult<PutResult>> results = [];

        var thrown = await Assert.ThrowsAsync<DynamoBadRequestException>(async () =>
        {
            await foreach (var result in Texts.PutManyAsync(values)) results.Add(result);
        });

        Assert.Equal(values.Select(entry => entry.Key), results.Select(result => result.Key));
        Assert.Same(thrown, results[0].Error);
        Assert.Equal([null, "key", "value", "value", null], results.Select(result => result.Error?.Field));
        Assert.Equal("good", Assert.Single(results, result => result.IsDone).Key);
    }

    [Fact]
    public async Task A_put_that_the_client_rejects_throws_nothing()
    {
        Script.WriteFailures.Enqueue(new DynamoBadRequestException("the key is empty"));

        var results = await Texts.PutManyAsync([new("", "a"), new("good", "a")]).ToListAsync();

        Assert.Equal([false, true], results.Select(result => result.IsDone));
    }

    private sealed class ThrowingCodec : IDynamoCodec<int>
    {
        public List<Exception> Thrown { get; } = [];

        public ReadOnlyMemory<byte> Encode(int value)
        {
            if (value % 100 != 0) return BitConverter.GetBytes(value);
            Thrown.Add(new InvalidOperationException($"{value} is round"));
            throw Thrown[^1];
        }

        public int Decode(ReadOnlyMemory<byte> bytes) => BitConverter.ToInt32(bytes.Span);
    }
}
