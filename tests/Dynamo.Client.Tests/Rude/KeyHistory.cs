using System.Collections.Concurrent;
using System.Text;

namespace Dynamo.Client.Tests.Rude;

/// <summary>What one key was given, and what it may therefore hold in the end.</summary>
internal sealed class KeyHistory(DynamoKey key)
{
    private readonly ConcurrentDictionary<string, int> _given = new();
    private readonly List<(RudeCall Call, string? Label)> _ordered = [];
    private int _serial;

    public DynamoKey Key => key;

    public string Name => Encoding.UTF8.GetString(key.Bytes.Span);

    /// <summary>A value that no other call has: a label, and then padding.</summary>
    public byte[] NewValue(int padding)
    {
        var label = $"{key} #{Interlocked.Increment(ref _serial)}";
        _given[label] = padding;
        return ValueOf(label, padding);
    }

    /// <summary>Notes an overwrite, or with no value a remove, in the order of the calls.</summary>
    public void Ordered(RudeCall call, byte[]? value) => _ordered.Add((call, value is null ? null : LabelOf(value)));

    /// <param name="held">The key's values, once all calls have ended.</param>
    public IEnumerable<Finding> Judge(IReadOnlyList<byte[]> held)
    {
        foreach (var value in held.Where(value => !WasGiven(value)))
            yield return new(Rule.OwnBytes, $"{key} holds '{LabelOf(value)}'");
        if (_ordered.Count == 0 || !held.All(WasGiven)) yield break;
        if (held.Count > 1 || !MayEndWith().Contains(held.Select(LabelOf).FirstOrDefault()))
        {
            var calls = string.Join("; ", _ordered.Select(write => $"{write.Label} {write.Call}"));
            yield return new(Rule.CallOrder, $"{key} holds [{string.Join(", ", held.Select(LabelOf))}] after {calls}");
        }
    }

    private static string LabelOf(byte[] value) => Encoding.UTF8.GetString(value, 0, Math.Min(value.Length, 80)).Split('|')[0];

    private static byte[] ValueOf(string label, int padding)
    {
        var head = Encoding.UTF8.GetBytes($"{label}|");
        var value = new byte[head.Length + padding];
        head.CopyTo(value, 0);
        value.AsSpan(head.Length).Fill(head[^2]);
        return value;
    }

    private bool WasGiven(byte[] value) =>
        _given.TryGetValue(LabelOf(value), out var padding) && value.AsSpan().SequenceEqual(ValueOf(LabelOf(value), padding));

    // The last write that succeeded, or a cancelled one after it. Null: no value.
    private List<string?> MayEndWith()
    {
        List<string?> labels = [null];
        foreach (var (call, label) in _ordered)
        {
            if (call.Errors.Count == 0) labels = [label];
            else if (!call.IsBad) labels.Add(label);
        }
        return labels;
    }
}

internal enum Rule
{
    /// <summary>A key holds only bytes that were given for it.</summary>
    OwnBytes,

    /// <summary>The overwrites and removes of a key take effect in the order of their calls.</summary>
    CallOrder,

    /// <summary>A bad call is refused, and every other call succeeds.</summary>
    FailsAlone,

    /// <summary>An update that names no TTL neither removes an expiry nor shortens a life.</summary>
    KeptExpiry,

    /// <summary>Each call of a burst on one key takes effect in its turn, or fails as transient without effect.</summary>
    BurstsInTurn,
}

internal sealed record Finding(Rule Rule, string What);
