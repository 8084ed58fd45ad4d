using System.Text;
using Dynamo.Core.Indexes;

namespace Dynamo.Core.Tests.Indexes;

/// <summary>The documents have single quotes for double ones.</summary>
public sealed class FieldTermsTests
{
    [Theory]
    [InlineData("a", "\uFEFF{'a':'Oslo'}", "=Oslo")]
    [InlineData("a", "{'a':['x',['y'],null,true,12.50]}", "=x =y =true #p501125")]
    [InlineData("a.b", "{'a':[{'b':'x'},{},7,{'b':['y']}],'a.b':'z'}", "=x =y =z")]
    [InlineData("a.1", "{'a':['x','y']}", "=y")]
    [InlineData("a", "{'a':'first','a':'last','A':'other'}", "=last")]
    [InlineData("a", "{'a':null}", "")]
    [InlineData("a", "{'a':['x',{}]}", "=x", "a is an object")]
    [InlineData("a", "'{}'", "", "the value is no JSON object")]
    [InlineData("a", "{'a':'\\ud800'}", "", "the value is not JSON in UTF-8")]
    [InlineData("a", "", "", "the value is not JSON in UTF-8")]
    public void Terms_have_their_permanent_keys(string path, string json, string keys, string? fault = null)
    {
        var read = Read(new(path), json);
        Assert.Equal((keys, fault), (string.Join(' ', read.Terms.Select(term => term.Key)), read.Fault));
    }

    [Theory]
    [InlineData(256, null)]
    [InlineData(257, "the value is nested deeper than 256 levels")]
    public void Json_that_is_too_deep_is_called_so(int levels, string? fault) =>
        Assert.Equal(fault, Read(new("a"), $"{{'a':1,'b':{new string('[', levels - 1)}{new string(']', levels - 1)}}}").Fault);

    [Theory]
    [InlineData("'İSTANBUL'", "istanbul", true)]
    [InlineData("'ΟΔΟΣ Ā𐐀ẞ'", "οδος ā𐐨ß", true)]
    [InlineData("'mıke'", "mike", false)]
    [InlineData("42", "42.0", true)]
    [InlineData("'1.10'", "1.1", false)]
    [InlineData("9007199254740993", "9007199254740992", false)]
    public void Numbers_match_by_value_and_text_without_case(string field, string term, bool matches)
    {
        var index = new IndexDeclaration("a") { IgnoresCase = true };
        Assert.Equal(matches, Read(index, $"{{'a':{field}}}").Has(FieldTerm.Of(index, term)));
    }

    [Theory]
    [InlineData(IndexSortType.Number, "'12.5'", "p501125")]
    [InlineData(IndexSortType.Number, "'12,5'", null)]
    [InlineData(IndexSortType.Number, "null", "")]
    [InlineData(IndexSortType.Text, "['a','b']", null)]
    [InlineData(IndexSortType.Time, "'2030-01-31'", "2030-01-31T00:00:00.0000000Z")]
    [InlineData(IndexSortType.Time, "'2030-01-31 09:30:00'", "2030-01-31T09:30:00.0000000Z")]
    [InlineData(IndexSortType.Time, "'2030-01-31T09:30+0100'", "2030-01-31T08:30:00.0000000Z")]
    [InlineData(IndexSortType.Time, "'2030-01-31T09:30:00.123456789+01:00'", "2030-01-31T08:30:00.1234567Z")]
    [InlineData(IndexSortType.Time, "'01/02/2030'", null)]
    public void A_bad_sort_field_is_reported_and_hides_no_term(IndexSortType type, string field, string? sort)
    {
        var read = Read(new("a") { SortPath = "s", SortType = type }, $"{{'a':'x','s':{field}}}");
        Assert.Equal((1, sort ?? "", sort is null), (read.Terms.Length, read.Sort, read.Fault is not null));
    }

    [Fact]
    public void No_damaged_document_can_stop_a_follower()
    {
        var (random, faults) = (new Random(1), 0);
        for (var i = 0; i < 3000; i++)
        {
            var bytes = """{"a":[{"b":"é\u00e9"},{"b":1e400}],"s":"0001-01-01T01:30:00.123456789+01:00"}"""u8.ToArray();
            bytes[random.Next(bytes.Length)] = i % 2 == 0 ? (byte)random.Next(256) : bytes[random.Next(bytes.Length)];
            var read =
                FieldTerms.Of(new("a.b") { IgnoresCase = true, SortPath = "s", SortType = IndexSortType.Time }, bytes);
            faults += read.Fault is null ? 0 : 1;
        }
        Assert.InRange(faults, 1000, 2900);
    }

    private static FieldTerms Read(IndexDeclaration index, string json) =>
        FieldTerms.Of(index, Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
}
