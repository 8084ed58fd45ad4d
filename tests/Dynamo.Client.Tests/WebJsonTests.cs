using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

/// <summary>Documents of other languages are read, and no field is dropped or invented silently.</summary>
public sealed partial class WebJsonTests
{
    private static readonly IDynamoCodec<Product>[] Codecs =
        [DynamoCodec.WebJson<Product>(), DynamoCodec.WebJson(Generated.Default.Product)];

    [Theory]
    [InlineData("""{"sku":"py","price":50,"colour":"red"}""")]
    [InlineData("""{"Sku":"py","Price":50,"colour":"red"}""")]
    [InlineData("\uFEFF{\"colour\":\"red\",\"sku\":\"py\",\"price\":\"50\"}")]
    public void An_unknown_field_survives_a_change(string document) => Assert.All(Codecs, codec =>
    {
        var product = codec.Decode(Encoding.UTF8.GetBytes(document));
        var written = codec.Encode(product with { Price = product.Price + 1 });
        Assert.Equal("""{"sku":"py","price":51,"size":null,"colour":"red"}""", Encoding.UTF8.GetString(written.Span));
    });

    [Theory]
    [InlineData("""{"sku":"py","price":1,"size":{"cm":2,"inches":1}}""", "'inches'", "[JsonExtensionData]")]
    [InlineData("""{"sku":"py","unit_price":1}""", "'price'", "missing required")]
    [InlineData("""{"sku":"py","price":1,"Price":2}""", "rice", "Duplicate")]
    public void A_document_that_a_write_would_change_is_refused(string document, string field, string cause) =>
        Assert.All(Codecs, codec =>
        {
            var refusal = Assert.Throws<FormatException>(() => codec.Decode(Encoding.UTF8.GetBytes(document)));
            Assert.Contains(field, refusal.Message, StringComparison.Ordinal);
            Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void The_plain_codec_keeps_its_names_and_stores_no_type()
    {
        var codec = DynamoCodec.Json(Generated.Default.Size);
        Assert.Equal(("""{"Cm":2}""", null), (Encoding.UTF8.GetString(codec.Encode(new Size(2)).Span), codec.ContentType));
    }

    internal sealed record Product(string Sku, int Price, Size? Size = null)
    {
        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Other { get; set; }
    }

    internal sealed record Size(int Cm);

    [JsonSerializable(typeof(Product))]
    internal sealed partial class Generated : JsonSerializerContext;
}
