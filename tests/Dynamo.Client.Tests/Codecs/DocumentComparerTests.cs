using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>A collection that the document codec has written matches the same keys after a read.</summary>
public sealed class DocumentComparerTests
{
    private static readonly StringComparer AnyCase = StringComparer.OrdinalIgnoreCase;

    [Fact]
    public void A_collection_that_would_lose_its_comparer_is_refused()
    {
        var set = new HashSet<string>(AnyCase) { "Eve" };
        var map = new Dictionary<string, int>(AnyCase) { ["Eve"] = 1 };

        AssertRefused(set);
        AssertRefused(new HashSet<string>(AnyCase));
        AssertRefused(new SortedSet<string>(set, AnyCase));
        AssertRefused(set.ToImmutableHashSet(AnyCase));
        AssertRefused(set.ToImmutableSortedSet(AnyCase));
        AssertRefused<IReadOnlySet<string>>(set.ToFrozenSet(AnyCase));
        AssertRefused<IReadOnlySet<string>>(new ReadOnlySet<string>(set));
        AssertRefused<ICollection<string>>(set);
        AssertRefused(map);
        AssertRefused<ICollection<string>>(map.Keys);
        AssertRefused(new System.Collections.Hashtable(map, AnyCase));
        AssertRefused(new System.Collections.SortedList(map, AnyCase));
        AssertRefused(new SortedDictionary<string, int>(map, AnyCase));
        AssertRefused(new SortedList<string, int>(map, AnyCase));
        AssertRefused(new ConcurrentDictionary<string, int>(map, AnyCase));
        AssertRefused(map.ToImmutableDictionary(AnyCase));
        AssertRefused<IReadOnlyDictionary<string, int>>(map.AsReadOnly());
        AssertRefused(new SortedDictionary<int, int>(Comparer<int>.Create((a, b) => b - a)) { [1] = 1, [2] = 2 });
        AssertRefused(new List<HashSet<string>> { set });
    }

    [Fact]
    public void A_comparer_that_only_an_initializer_sets_is_refused() =>
        Assert.Contains("Team.Blocked", RefusalOf(new Team { Blocked = { "Eve" } }), StringComparison.Ordinal);

    [Fact]
    public void The_ordinal_comparer_equals_the_default()
    {
        Assert.Equal(["Eve"], Copy(new HashSet<string>(StringComparer.Ordinal) { "Eve" }));
        Assert.Equal(["Eve"], Copy<IEnumerable<string>>(new SortedSet<string> { "Eve" }));
        Assert.Single(Copy(new Dictionary<string, int>(StringComparer.Ordinal) { ["Eve"] = 1 }));
        Assert.Single(Copy(new SortedDictionary<string, int>(StringComparer.Ordinal) { ["Eve"] = 1 }));
    }

    [Fact]
    public void Each_cure_keeps_the_comparer()
    {
        Assert.Contains("EVE", Copy(new PopulatedTeam { Blocked = { "Eve" } }).Blocked);
        Assert.Contains("EVE", Copy(new NamedTeam("red") { Blocked = ["Eve"] }).Blocked);
        Assert.Contains("Bob", Copy(new CopyingTeam(["Eve"], 3)).Blocked);
    }

    [Fact]
    public void A_comparer_that_comes_back_with_other_state_is_refused()
    {
        var team = new SizedTeam(2);

        Assert.Contains("another comparer", RefusalOf(team), StringComparison.Ordinal);
    }

    private static T Copy<T>(T value) => DynamoCodec.Document<T>().Decode(DynamoCodec.Document<T>().Encode(value));

    private static string RefusalOf<T>(T value) =>
        Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<T>().Encode(value)).Message;

    private static void AssertRefused<T>(T collection) =>
        Assert.Contains("another comparer", RefusalOf(new Holder<T>(collection)), StringComparison.Ordinal);

    private sealed record Holder<T>(T Value);

    private sealed class Team
    {
        public HashSet<string> Blocked { get; set; } = new(AnyCase);
    }

    private sealed record NamedTeam(string Name)
    {
        public HashSet<string> Blocked { get; init => field = new(value, AnyCase); } = new(AnyCase);
    }

    private sealed class PopulatedTeam
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public HashSet<string> Blocked { get; } = new(AnyCase);
    }

    private sealed class CopyingTeam(HashSet<string> blocked, int letters)
    {
        public int Letters { get; } = letters;

        public HashSet<string> Blocked { get; } = new(blocked, new LengthComparer(letters));
    }

    private sealed class SizedTeam(int letters)
    {
        public SizedTeam()
            : this(letters: 1)
        {
        }

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public HashSet<string> Blocked { get; } = new(new LengthComparer(letters));
    }

    /// <summary>Takes all texts of one length for equal. It has no Equals of its own.</summary>
    private sealed class LengthComparer(int length) : IEqualityComparer<string>
    {
        public bool Equals(string? x, string? y) => x == y || (x?.Length == length && y?.Length == length);

        public int GetHashCode(string obj) => obj.Length;
    }
}
