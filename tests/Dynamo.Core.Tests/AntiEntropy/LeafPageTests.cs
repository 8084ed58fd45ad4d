using System.Text;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Tests.AntiEntropy;

/// <summary>Pages with room for three keys. Each letter is a key, and a bar separates leaves.</summary>
public sealed class LeafPageTests
{
    private static readonly int ThreeKeys = 3 * (Key('a').Encoded.Length + 16);

    [Theory]
    [InlineData("a|bc", "abc, 2 leaves")]
    [InlineData("|a||", "a, 4 leaves")]
    [InlineData("ab|cd", "ab, 1 leaves")]
    [InlineData("|abcd", ", 1 leaves")]
    public void A_page_takes_the_whole_leaves_that_fit(string leaves, string page) =>
        Assert.Equal(page, Show(LeafPage.Of(Leaves(leaves), ThreeKeys, upTo: null)));

    [Fact]
    public void A_first_leaf_that_is_too_large_is_cut() =>
        Assert.Equal("abc, 0 leaves, cut at c", Show(LeafPage.Of(Leaves("abcde|f"), ThreeKeys, upTo: null)));

    [Theory]
    [InlineData("abcde", 'b', "ab, 0 leaves, cut at b")]
    [InlineData("ae", 'c', "a, 0 leaves, cut at c")]
    [InlineData("", 'c', ", 0 leaves, cut at c")]
    [InlineData("abcde", 'd', "abc, 0 leaves, cut at c")]
    public void A_page_ends_at_the_given_key_unless_it_is_full_before(string leaves, char upTo, string page) =>
        Assert.Equal(page, Show(LeafPage.Of(Leaves(leaves), ThreeKeys, Key(upTo))));

    [Fact]
    public void A_key_larger_than_the_page_is_taken_alone() =>
        Assert.Equal("a, 0 leaves, cut at a", Show(LeafPage.Of(Leaves("ab"), maxBytes: 1, upTo: null)));

    [Fact]
    public void Reading_stops_at_the_first_key_that_does_not_fit()
    {
        var read = 0;
        var leaves = Leaves("abcdef|g").Select(leaf => leaf.Select(key => key with { Bytes = ++read }));
        LeafPage.Of(leaves, ThreeKeys, upTo: null);
        Assert.Equal(4, read);
    }

    private static StorageKey Key(char name) =>
        new(StorageKey.Of(StorageKey.DefaultBucket, Encoding.UTF8.GetBytes([name])).Encoded, new Token(name));

    private static IEnumerable<IEnumerable<KeySummary>> Leaves(string leaves) =>
        leaves.Split('|').Select(leaf => leaf.Select(name => new KeySummary(Key(name), Digest: name, 0, 0)));

    private static string Show(LeafPage page) =>
        $"{string.Concat(page.Digests.Values.Order().Select(digest => (char)digest))}, {page.Leaves} leaves"
        + (page.CutAt is { } cut ? $", cut at {(char)cut.Token.Value}" : "");
}
