using System.Text;
using Dynamo.Core.Filters;

namespace Dynamo.Core.Tests.Filters;

/// <summary>Values have single quotes for double ones.</summary>
public sealed class ValueFilterTests
{
    [Theory]
    [InlineData("a=5", "{'a':5.0}", "match")]
    [InlineData("a=5", "{'a':'5.0'}", "no")]
    [InlineData("a = x y ", "{'a':'x y'}", "match")]
    [InlineData("a=x", "{'a':'X'}", "no")]
    [InlineData("a=true", "{'a':true}", "match")]
    [InlineData("a=", "{'a':''}", "match")]
    [InlineData("a=b=c", "{'a':'b=c'}", "match")]
    [InlineData("a.b=2", "{'a':[{'b':1},{'b':2}]}", "match")]
    [InlineData("a!=1", "{}", "match")]
    [InlineData("a!=1", "{'a':null}", "match")]
    [InlineData("a!=1", "{'a':[2,1]}", "no")]
    [InlineData("a>9", "{'a':'10'}", "match")]
    [InlineData("a>=-1.5", "{'a':-15e-1}", "match")]
    [InlineData("a<-1.5", "{'a':-1.50}", "no")]
    [InlineData("a>9007199254740992", "{'a':9007199254740993}", "match")]
    [InlineData("a<1", "{'a':null}", "no")]
    [InlineData("a<2030-06-01", "{'a':'2030-06-01T01:00+02:00'}", "match")]
    [InlineData("a>0", "{'a':['many',1]}", "match")]
    [InlineData("a>0;b=1", "{'a':'many','b':2}", "no")]
    [InlineData("a>0;b=1", "{'a':'many','b':1}", "a is not a number")]
    [InlineData("a!=1", "{'a':{}}", "a is an object")]
    [InlineData("a=1", "plain", "the value is not JSON in UTF-8")]
    public void Conditions_judge_a_value(string conditions, string value, string expected)
    {
        var filter = new ValueFilter([.. conditions.Split(';').Select(text => FieldCondition.Parse(text, out _)!)], []);

        var verdict = filter.Judge(Json(value));

        Assert.Equal(expected, verdict.Fault ?? (verdict.Summands is null ? "no" : "match"));
    }

    [Theory]
    [InlineData("units", "a condition is a field")]
    [InlineData("a==1", "a condition is a field")]
    [InlineData("a<>1", "a condition is a field")]
    [InlineData("=1", "1 to 256 bytes")]
    [InlineData("$.a=1", "joined by dots")]
    [InlineData("a='x'", "without quotes")]
    [InlineData("'a'=1", "one name without quotes")]
    [InlineData("a~=1", "one name without quotes")]
    [InlineData("a=1 AND b=2", "each condition by itself")]
    [InlineData("a>x", "takes a number or an ISO 8601 time")]
    public void A_mistyped_condition_is_refused(string text, string said)
    {
        Assert.Null(FieldCondition.Parse(text, out var violation));
        Assert.Contains(said, $"{violation}", StringComparison.Ordinal);
    }

    [Fact]
    public void Sums_are_decimal_and_count_the_missing_fields()
    {
        var (filter, total) = (new ValueFilter([], ["a"]), new Total(["a"]));

        foreach (var value in new[] { "{'a':0.1}", "{'a':'0.2'}", "{'a':[1e2]}", "{'a':null}", "{}" })
            Assert.Null(total.TryAdd(filter.Judge(Json(value))));

        Assert.Equal((5, new FieldSum(100.3m, 2)), (total.Count, total.Sums.Single().Sum));
    }

    [Theory]
    [InlineData("{'a':[1,2]}", "a has several values")]
    [InlineData("{'a':'1,5'}", "a is not a number of at most 28 digits")]
    [InlineData("{'a':''}", "a is empty: leave such records out with the condition a!=")]
    [InlineData("{'a':1e40}", "a is not a number of at most 28 digits")]
    [InlineData("{'a':7e28}", "the sum of a outgrows 28 digits")]
    public void A_sum_is_never_guessed(string value, string fault)
    {
        var (verdict, total) = (new ValueFilter([], ["a"]).Judge(Json(value)), new Total(["a"]));

        Assert.Equal(fault, total.TryAdd(verdict) ?? total.TryAdd(verdict));
    }

    private static byte[] Json(string text) => Encoding.UTF8.GetBytes(text.Replace('\'', '"'));
}
