using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Input;
using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Tests;

public sealed partial class ImportFileTests
{
    [Theory]
    [InlineData("""{"Item":{"k":{"S":"a"},"s":{"S":"17"},"v":{"S":"x"}}}""", null, "a[17]=x")]
    [InlineData("""{"Item":{"k":{"N":"5"},"s":{"N":"17.0"},"v":{"S":"x"}}}""", null, "5[p50117]=x")]
    [InlineData("""{"Item":{"k":{"B":"YQ=="},"s":{"B":"Yg=="},"v":{"S":"x"}}}""", null, "a[b]=x")]
    [InlineData("""{"Item":{"k":{"S":"a"},"s":{"B":"?"},"v":{"S":"x"}}}""", null, "1: the sort key is not valid base64")]
    [InlineData("""{"Item":{"k":{"S":"a"},"s":{"S":"2030-01-31"},"v":{"S":"x"}}}""", "Time",
        "a[2030-01-31T00:00:00.0000000Z]=x")]
    [InlineData("""{"k":"a","s":17,"v":"x"}""", null, "a[p50117]=x")]
    [InlineData("""{"k":"a","s":17,"v":"x"}""", "Text", "a[17]=x")]
    [InlineData("""{"k":"a","s":{"$numberLong":"17"},"v":"x"}""", null, "a[p50117]=x")]
    [InlineData("""{"k":"a","s":{"$date":{"$numberLong":"-5"}},"v":"x"}""", null, "a[1969-12-31T23:59:59.9950000Z]=x")]
    [InlineData("""{"k":"a","s":{"$date":"1969-12-31T23:59:59.995Z"},"v":"x"}""", null, "a[1969-12-31T23:59:59.9950000Z]=x")]
    [InlineData("""{"k":"a","s":"","v":"x"}""", null, "1: the sort key is empty")]
    [InlineData("""{"k":"a","v":"x"}""", null, "1: the field \"s\" is missing")]
    [InlineData("""{"k":"a","s":1e999,"v":"x"}""", null, "1: the sort field \"s\" must be a number")]
    [InlineData("k,S,v\na,017,x", null, "a[017]=x")]
    [InlineData("k,s,v\na,017 ,x", "Number", "a[p50117]=x")]
    [InlineData("k,s,v\na,,x", null, "2: the sort key is empty")]
    [InlineData("k;s;v\na;1,5;x", "Number", "2: the sort field \"s\" must be a number")]
    [InlineData("k,s,v\na,2030-01-31 09:30,x", "Time", "a[2030-01-31T09:30:00.0000000Z]=x")]
    public void A_field_becomes_the_sort_key(string text, string? type, string expected)
    {
        var sort = new SortField("s", type is null ? null : Enum.Parse<SortType>(type));
        Assert.StartsWith(expected, Assert.Single(Read(text, new FileLayout("k") { Sort = [sort], Value = "v" })));
    }

    [Theory]
    [InlineData("k", "s")]
    [InlineData("Item.k.S", "Item.s.N")]
    public void A_DynamoDB_number_keeps_all_digits_in_the_sort_key(string key, string sort)
    {
        const string number = "-1234567890123456789012345678901234.5678";
        var item = $$$$"""{"Item":{"k":{"S":"a"},"s":{"N":"{{{{number}}}}"}}}""";
        Assert.StartsWith($"a[{DynamoSortKey.ParseNumber(number)}]=", Read(item, new FileLayout(key) { Sort = [new(sort)] })[0]);
    }

    [Fact]
    public void Without_a_sort_field_a_binary_DynamoDB_key_stays_base64() =>
        Assert.StartsWith("YQ===", Read("""{"Item":{"id":{"B":"YQ=="}}}""", ById)[0]);

    [Fact]
    public void A_missing_sort_column_is_named() =>
        Assert.StartsWith("there is no column 's'", Assert.Throws<InvalidDataException>(
        () => Read("id,v\n1,a", ById with { Sort = [new("s")] })).Message);

    [Theory]
    [InlineData("key,sort,value\na,1,x\na,,y", "a[1]=x", "a=y")]
    [InlineData("""{"key":"a","sort":"","value":"x"}""", "1: the sort key is empty")]
    public void A_handwritten_export_may_have_sort_keys(string text, params string[] expected) =>
        Assert.Equal(expected, Read(text, new FileLayout()));

    [Fact]
    public void A_column_named_sort_beside_a_plain_export_is_ignored_with_a_notice()
    {
        var text = $"{string.Join(',', Fields.PlainColumns)},sort\nb,k,v,,,,,,1";
        using var input = new TextInput(new MemoryStream(Encoding.UTF8.GetBytes(text)));
        var notices = new List<string>();
        Assert.Equal(
            new DynamoKey("k", "b"), new RecordReader(input, new FileLayout(), notices.Add).Read().Single().Record!.Key);
        Assert.StartsWith("the column 'sort' is ignored", Assert.Single(notices));
    }
}
