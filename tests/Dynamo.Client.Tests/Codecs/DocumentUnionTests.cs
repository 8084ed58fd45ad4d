using System.Text;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>The document codec keeps a union, or refuses it.</summary>
public sealed class DocumentUnionTests
{
    [Fact]
    public void A_union_is_stored_as_its_case()
    {
        var codec = DynamoCodec.Document<Price>();

        Assert.Equal("5", Encoding.UTF8.GetString(codec.Encode(5).Span));
        Assert.Equal<Price>(new Range(1, 2), codec.Decode(codec.Encode(new Range(1, 2))));
    }

    [Fact]
    public void A_value_whose_case_a_read_cannot_tell_is_refused()
    {
        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Count>().Encode(5L));

        Assert.Contains("is ambiguous", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_cases_are_checked_like_all_other_types()
    {
        var refusal = Assert.Throws<NotSupportedException>(DynamoCodec.Document<Stock>);

        Assert.Contains("Shelf.Items: written but never read", refusal.Message, StringComparison.Ordinal);
    }

    private union Price(int, Range);

    private union Count(int, long);

    private union Stock(int, Shelf);

    private sealed record Range(int From, int To);

    private sealed class Shelf
    {
        public List<int> Items { get; } = [];
    }
}
