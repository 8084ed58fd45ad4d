using System.Net.Http.Json;
using System.Text.Json;

namespace Dynamo.Http.Tests;

/// <summary>What an index's status says about a field that no record has.</summary>
[Trait("Level", "Gate")]
public sealed class IndexNoteTests(HttpNode node) : IClassFixture<HttpNode>
{
    // Far more than the check reads, so that the index's entries must decide.
    private const int Many = 400;
    private const string Lower = """{"state":"open"}""", Other = """{"name":"Ada"}""", Exact = """{"State":"open"}""";

    [Theory]
    [InlineData("empty", 0, Lower, null, "no record has the field State, because the bucket empty is empty")]
    [InlineData("few", 3, Other, null, "no record has the field State")]
    [InlineData("few-lower", 3, Lower, null, "no record has the field State, but some have state, which differs in case")]
    [InlineData("few-exact", 3, Lower, Exact, null)]
    [InlineData("few-null", 3, """{"State":null}""", null, null)]
    [InlineData("many", Many, Other, null, "no record has the field State")]
    [InlineData("many-lower", Many, Lower, null, "no record has the field State, but some have state, which differs in case")]
    [InlineData("many-rare", Many, Other, Exact, null)]
    [InlineData("many-mixed", Many, Lower, Exact, "none of 20 sampled records has the field State, but some have state, which differs in case")]
    [InlineData("many-unreadable", Many, Other, """{"State":{}}""", "no readable record has the field State")]
    public async Task The_note_is_true_of_the_whole_bucket(string bucket, int count, string usual, string? rare, string? note)
    {
        await FillAsync(bucket, count, usual);
        if (rare is not null) await PutAsync(bucket, await LastListedKeyAsync(bucket), rare);
        await DeclareAsync(bucket, "state");

        Assert.Equal(note, NoteIn((await node.GetAsync($"/buckets/{bucket}/indexes?timeout=30s")).Json, bucket));
    }

    [Fact]
    public async Task The_clusters_status_has_the_note_until_a_record_has_the_field()
    {
        await FillAsync("late", 1, Other);
        await DeclareAsync("late", "state");
        Assert.Equal("no record has the field State", NoteIn((await node.GetAsync("/admin/status?timeout=60s")).Json, "late"));

        await PutAsync("late", "new", Exact);

        Assert.Null(NoteIn((await node.GetAsync("/admin/status?timeout=60s")).Json, "late"));
    }

    [Theory]
    [InlineData("text", "the sort field orders holds numbers, which sort as text (10 before 9) without --sort-type number")]
    [InlineData("number", null)]
    public async Task Numbers_that_sort_as_text_get_a_note(string sortType, string? note)
    {
        await FillAsync(sortType, 5, Exact);
        await PutAsync(sortType, await LastListedKeyAsync(sortType), """{"State":"open","orders":9}""");
        var declaration = JsonContent.Create(new { path = "State", sortPath = "orders", sortType });
        Assert.Equal(200, (await node.SendAsync("PUT", $"/admin/buckets/{sortType}/indexes/state", declaration)).Status);

        Assert.Equal(note, NoteIn((await node.GetAsync($"/buckets/{sortType}/indexes?timeout=30s")).Json, sortType));
    }

    [Fact]
    public async Task A_missing_index_is_refused_with_the_names_of_the_declared_ones()
    {
        HttpNode.AssertProblem(await node.GetAsync("/buckets/named/indexes/c?term=x"), 404, "called c (it has no declared index)");
        foreach (var name in (string[])["b", "a", "dropped"]) await DeclareAsync("named", name);
        await node.SendAsync("DELETE", "/admin/buckets/named/indexes/dropped", null);

        HttpNode.AssertProblem(await node.GetAsync("/buckets/named/indexes/c?term=x"), 404, "called c (its declared indexes: a, b)");
    }

    private static string? NoteIn(JsonElement status, string bucket)
    {
        var index = status.GetProperty("indexes").EnumerateArray().Single(of => of.GetProperty("bucket").ValueEquals(bucket));
        return index.TryGetProperty("note", out var note) ? note.GetString() : null;
    }

    private async Task FillAsync(string bucket, int count, string value)
    {
        for (var i = 0; i < count; i++) await PutAsync(bucket, $"k{i}", value);
    }

    // The sample is the start of a listing.
    private async Task<string> LastListedKeyAsync(string bucket)
    {
        var keys = new List<string>();
        for (string? after = ""; after is not null;)
        {
            var page = (await node.GetAsync($"/buckets/{bucket}/keys?after={after}")).Json;
            keys.AddRange(page.GetProperty("keys").EnumerateArray().Select(key => key.GetString()!));
            after = page.TryGetProperty("next", out var next) ? next.GetString() : null;
        }
        return keys[^1];
    }

    private async Task PutAsync(string bucket, string key, string value) =>
        Assert.InRange((await node.PutAsync($"/buckets/{bucket}/keys/{key}?overwrite=true", value)).Status, 200, 204);

    /// <summary>Returns once the index has all records.</summary>
    private async Task DeclareAsync(string bucket, string name)
    {
        var path = $"/buckets/{bucket}/indexes/{name}";
        Assert.Equal(200, (await node.SendAsync("PUT", $"/admin{path}", JsonContent.Create(new { path = "State" }))).Status);
        Assert.Equal(200, (await node.GetAsync($"{path}?term=x&catch-up=true&timeout=50s")).Status);
    }
}
