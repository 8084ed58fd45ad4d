using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests.Codecs;

/// <summary>Values that another thread changes after a write has serialized them, and before it checks them.</summary>
public sealed class LiveValueTests
{
    private static readonly Dictionary<string, Action<Stats>> Changes = new()
    {
        ["count"] = stats => stats.Hits["7"]++,
        ["add a key"] = stats => stats.Hits["new"] = 1,
        ["remove a key"] = stats => stats.Hits.TryRemove("7", out _),
        ["enqueue"] = stats => stats.Recent.Enqueue(3),
        ["slide"] = stats =>
        {
            stats.Recent.Enqueue(3);
            stats.Recent.TryDequeue(out _);
        },
    };

    public static TheoryData<string> ChangeNames => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public void Document_says_that_the_value_has_changed(string change)
    {
        var stats = Stats.ChangedBy(Changes[change]);

        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Stats>().Encode(stats));
        Assert.Contains("changed during the write", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("JsonIgnore", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_follows_the_clock_is_no_change()
    {
        var session = new Session().Touch();

        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Session>().Encode(session));
        Assert.Contains("Session._touches", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("changed during the write", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_field_that_each_read_initializes_anew_is_no_change()
    {
        var refusal = Assert.Throws<NotSupportedException>(() => DynamoCodec.Document<Traced>().Encode(new()));

        Assert.StartsWith("the write would lose Traced._trace", refusal.Message, StringComparison.Ordinal);
    }

    private sealed class Stats : IJsonOnSerialized
    {
        private Action<Stats>? _change;

        public ConcurrentDictionary<string, long> Hits { get; init; } = [];

        public ConcurrentQueue<int> Recent { get; init; } = [];

        // With it, no copy writes the bytes of its original.
        [Derived]
        public long Now => Clock.Next() + Recent.Count;

        public static Stats ChangedBy(Action<Stats>? change) => new()
        {
            Hits = new(Enumerable.Range(0, 50).ToDictionary(i => $"{i}", i => (long)i)),
            Recent = new([1, 2]),
            _change = change,
        };

        public void OnSerialized() => Interlocked.Exchange(ref _change, null)?.Invoke(this);
    }

    private sealed class Session
    {
        private int _touches;

        public long Start { get; init; }

        [Derived]
        public long Age => Clock.Next() - Start;

        public Session Touch() => new() { _touches = _touches + 1 };
    }

    private sealed class Traced
    {
        private readonly Guid _trace = Guid.NewGuid();

        [Derived]
        public string Stamp => $"{_trace} {Clock.Next()}";
    }

    private static class Clock
    {
        private static long s_ticks;

        public static long Next() => Interlocked.Add(ref s_ticks, 10);
    }
}
