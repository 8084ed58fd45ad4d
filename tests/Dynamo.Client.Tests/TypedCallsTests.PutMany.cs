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
        Assert.StartsWith("the codec refused the values of c3, c100.", refusal.Message, StringComparison.Ordinal);
        Assert.EndsWith(failed[0].Error!.Message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_collection_names_the_first_of_many_refused_items()
    {
        var values = Enumerable.Range(0, 25).Select(i => new KeyValuePair<DynamoSortKey, string>($"s{i}", RefusedText));

        var refusal = await Assert.ThrowsAsync<NotSupportedException>(
            async () => await Documents.Collection("c17").PutManyAsync(values).CountAsync());

        Assert.Contains("s18, s19 and 5 more.", refusal.Message, StringComparison.Ordinal);
    }
}
