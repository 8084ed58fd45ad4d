using System.Text;
using System.Text.Json;
using Dynamo.Client.Indexes;
using Dynamo.Client.Syntax;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Tests;

/// <summary>A lookup in a declared index that has caught up finds every record with its term, or fails.</summary>
public sealed class OmittedRecordTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly IndexDeclaration ByTime = new("tags") { SortPath = "at", SortType = IndexSortType.Time };

    private readonly string _bucket = $"omitted-{Guid.NewGuid():N}";

    [Fact]
    public async Task A_term_beyond_the_limit_fails_its_own_lookups()
    {
        await node.Cluster.DeclareIndexAsync(_bucket, "tags", ByTime);
        await StoreAsync("many", Enumerable.Range(0, 1200).Select(i => $"t{i}"), "2030-01-31");
        await StoreAsync("few", ["t1100"], "2030-01-31");

        await AssertOmitsAsync(new("t1100"), "many", "tags has more than 1000 terms", found: ["few"]);
        Assert.Equal(["many"], await FindAsync(new("t999")));
        Assert.Empty(await FindAsync(new("t1200")));
        Assert.Empty(await FindAsync(new("t1100") { From = "2031-01-01" }));

        await StoreAsync("many", ["t1100"], "2030-02-01");
        Assert.Equal(["few", "many"], await FindAsync(new("t1100")));
    }

    [Fact]
    public async Task An_unreadable_sort_field_fails_the_ranges_of_its_terms()
    {
        await node.Cluster.DeclareIndexAsync(_bucket, "tags", ByTime);
        await StoreAsync("good", ["red", "blue"], "2030-01-31T09:30:00Z");
        await StoreAsync("bad", ["red", "green"], "2030-02-14 09:30:00 UTC");
        await StoreAsync("untimed", ["blue"], at: null);
        await node.Client.OverwriteAsync(new("text", _bucket), "no JSON"u8.ToArray());

        await AssertOmitsAsync(new("red") { From = "2030-01-01" }, "bad", "at is not an ISO 8601 time", found: ["good"]);
        await AssertOmitsAsync(new("green") { Prefix = "2030" }, "bad", "at is not an ISO 8601 time", found: []);
        Assert.Equal(["bad", "good"], await FindAsync(new("red")));
        Assert.Equal(["good"], await FindAsync(new("blue") { Below = "2031-01-01" }));
        Assert.Equal(["bad", "text"], (await FindAsync(IndexQuery.Unreadable)).Order());

        await node.Client.RemoveAsync(new("bad", _bucket));
        Assert.Equal(["good"], await FindAsync(new("red") { From = "2030-01-01" }));
    }

    [Fact]
    public async Task An_entry_without_a_sort_key_as_of_0_15_0_counts_too()
    {
        await node.Cluster.DeclareIndexAsync(_bucket, "tags", ByTime);
        await StoreAsync("bad", ["red"], "soon");
        await FindAsync(IndexQuery.Unreadable);
        var directory = node.Client.KnownDirectory!;
        var state = await node.Client.LatestStateAsync(site: null, first: null, default);
        var index = new FieldDefinition(IndexGeneration.Of(state, _bucket, "tags"));
        var (layout, record) = (index.LayoutIn(directory.ClusterName), new DynamoKey("bad", _bucket));
        var former = layout.EntryOf(record, FieldTerms.UnreadableKey, default);
        await node.Client.DeleteItemsAsync(new(former with { Sort = null }));
        await node.Client.OverwriteAsync(former, IndexLayout.ReferenceTo(record).Bytes);

        await AssertOmitsAsync(new("red") { From = "2030-01-01" }, "bad", "at is not", found: []);
    }

    private Task StoreAsync(string key, IEnumerable<string> tags, string? at) =>
        node.Client.OverwriteAsync(new(key, _bucket), JsonSerializer.SerializeToUtf8Bytes(new { tags, at }));

    private async Task AssertOmitsAsync(IndexQuery query, string key, string cause, string[] found)
    {
        var refusal = await Assert.ThrowsAsync<DynamoFormatException>(() => FindAsync(query));
        Assert.Contains($"{new DynamoKey(key, _bucket)}, which has the term ({cause}", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(found, await FindAsync(query with { AllowStale = true }, isMarked: true));
    }

    private async Task<string[]> FindAsync(IndexQuery query, bool isMarked = false)
    {
        var page = await node.Client.DeclaredIndex(_bucket, "tags").FindPageAsync(query with { CatchUp = true });
        Assert.Equal(isMarked, page.MayBeStale);
        return [.. page.Items.Select(item => Encoding.UTF8.GetString(item.Key.Bytes.Span))];
    }
}
