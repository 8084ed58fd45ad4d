using System.Text;
using Dynamo.Core.Indexes;

namespace Dynamo.Core.Tests.Indexes;

public sealed class FieldSpellingsTests
{
    [Theory]
    [InlineData("State", """{"state":"open","states":1}""", "state")]
    [InlineData("State", """{"state":1,"State":null}""", "state State")]
    [InlineData("address.city", """{"Address":[{"City":"Oslo"},{"City":"Rome"}]}""", "Address.City")]
    [InlineData("a.b.c", """{"A.b":{"c":1}}""", "A.b.c")]
    [InlineData("tags.1.name", """{"tags":[{"name":1},{"Name":2}]}""", "tags.1.Name")]
    [InlineData("tags.2", """{"tags":[1,2]}""", "")]
    [InlineData("a.b", """{"a":1,"b":2}""", "")]
    [InlineData("a", "\uFEFF{\"A\":1}", "A")]
    [InlineData("a", """{"\ud800":1}""", "")]
    [InlineData("a", "not JSON", "")]
    public void A_path_is_followed_in_any_case(string path, string value, string spellings) =>
        Assert.Equal(spellings, string.Join(' ', FieldSpellings.Of(path, Encoding.UTF8.GetBytes(value))));

    [Fact]
    public void The_exact_spelling_is_found_just_where_the_index_finds_the_field()
    {
        var random = new Random(1);
        string[] names = ["a", "A", "b", "a.b", "0"];
        var found = 0;
        for (var i = 0; i < 3000; i++)
        {
            var path = string.Join('.', random.GetItems(names, random.Next(1, 4)));
            var value = Encoding.UTF8.GetBytes(ObjectOf(depth: 3));
            var isIndexed = FieldTerms.Of(new IndexDeclaration(path), value) is { Terms: [_, ..] } or { Fault: not null };

            Assert.Equal(isIndexed, FieldSpellings.Of(path, value).Contains(path, StringComparer.Ordinal));
            if (isIndexed) found++;
        }
        Assert.InRange(found, 100, 2900);

        string ObjectOf(int depth) => $"{{{string.Join(',', names.Where(_ => random.Next(2) == 0).Select(name => $"\"{name}\":{ValueOf(depth)}"))}}}";

        string ValueOf(int depth) => random.Next(depth == 0 ? 1 : 3) switch
        {
            0 => "1",
            1 => ObjectOf(depth - 1),
            _ => $"[{ValueOf(depth - 1)},{ValueOf(depth - 1)}]",
        };
    }
}
