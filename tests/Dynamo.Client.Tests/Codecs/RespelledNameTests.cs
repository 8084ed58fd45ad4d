using System.Text;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>An update does not change the case of a name that another program has stored.</summary>
public sealed class RespelledNameTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly DynamoKey _key = new($"{Guid.NewGuid()}", "spellings");

    [Theory]
    [InlineData("""{"Email":"a"}""", "Email to email")]
    [InlineData("""{"\u0045mail":"a"}""", "Email to email")]
    [InlineData("""{"Email":"a","tags":{"Email":1}}""", "Email to email")]
    [InlineData("""{"friends":[{"email":"a"},{"EMAIL":"b"}]}""", "EMAIL to email")]
    [InlineData("""{"email":"a","Length":1}""", "Length to length")]
    [InlineData("""{"days":{"monday":1}}""", "monday to Monday")]
    public async Task An_update_that_would_respell_a_name_is_refused(string stored, string change)
    {
        var refusal = await Assert.ThrowsAsync<NotSupportedException>(() => UpdateAsync(stored, Visit));

        Assert.Contains($"would rename the field {change}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(stored, await StoredAsync());
    }

    [Theory]
    [InlineData("""{"visits":0,"email":"a"}""")]
    [InlineData("""{"\u0065mail":"a"}""")]
    [InlineData("""{"tags":{"Email":1,"email":2},"email":"a"}""")]
    public async Task Another_order_an_escape_and_a_key_of_a_dictionary_are_no_respelling(string stored)
    {
        await UpdateAsync(stored, Visit);

        Assert.Contains("\"visits\":1", await StoredAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_update_may_rename_a_key_of_a_dictionary()
    {
        await UpdateAsync("""{"tags":{"Red":1}}""", user => user! with { Tags = new() { ["red"] = 1 } });

        Assert.Contains("""{"red":1}""", await StoredAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_omitted_null_is_not_respelled_by_a_name_in_another_object()
    {
        var written = """{"tags":{"Owner":1}}"""u8.ToArray();

        Assert.Null(Typed.DocumentJson.RespelledNames.FirstIn("""{"owner":null,"tags":{"Owner":1}}"""u8, written, () => written));
    }

    [Fact]
    public async Task A_codec_for_a_migration_respells()
    {
        await UpdateAsync("""{"Email":"a"}""", Visit, DynamoCodec.Document<User>().AllowRespelling());

        Assert.StartsWith("""{"email":"a",""", await StoredAsync(), StringComparison.Ordinal);
        Assert.Throws<ArgumentException>(() => DynamoCodec.Text.AllowRespelling());
    }

    private static User Visit(User? user) => user! with { Visits = 1 };

    private async Task UpdateAsync(string stored, Func<User?, User> change, IDynamoCodec<User>? codec = null)
    {
        await node.Client.OverwriteAsync(_key, Encoding.UTF8.GetBytes(stored));
        var users = node.Client.Bucket(_key.Bucket, codec ?? DynamoCodec.Document<User>());
        await users.UpdateAsync(Encoding.UTF8.GetString(_key.Bytes.Span), change);
    }

    private async Task<string> StoredAsync() => Encoding.UTF8.GetString((await node.Client.GetAsync(_key)).Values[0].Span);

    private sealed record User(
        string Email = "", int Visits = 0, Dictionary<string, int>? Tags = null, User[]? Friends = null,
        Dictionary<DayOfWeek, int>? Days = null)
    {
        [Derived]
        public int Length => Email.Length;
    }
}
