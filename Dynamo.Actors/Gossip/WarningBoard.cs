using System.Collections.Immutable;
using Akka.Event;
using Dynamo.Core.Gossip;

namespace Dynamo.Actors.Gossip;

/// <summary>Current warnings for the operator. Each ends when its cause does, or some time after it was last renewed.</summary>
internal sealed class WarningBoard(Action<NodeWarnings>? changed = null)
{
    // A stranger that keeps changing its name must not fill the memory, or the status.
    private const int Max = 50;
    private readonly SortedDictionary<string, (string Text, long UntilMs, NodeConditions Code)> _current = new(StringComparer.Ordinal);

    public bool IsEmpty => _current.Count == 0;

    public ImmutableArray<string> All => [.. _current.Values.Select(w => w.Text).Distinct()];

    /// <summary>Raises a warning in the place of the last one for the same subject, or renews it.</summary>
    /// <returns>True: it is news.</returns>
    public bool Raise(string subject, string text, long untilMs, NodeConditions code = NodeConditions.None)
    {
        var isKnown = _current.TryGetValue(subject, out var known);
        if (!isKnown && _current.Count >= Max) return false;
        _current[subject] = (text, untilMs, code);
        if (isKnown && known.Text == text) return false;
        Publish();
        return true;
    }

    /// <summary>Keeps a warning up for as long as there is a text, and logs each new text.</summary>
    public void Report(string subject, string? text, ILoggingAdapter log)
    {
        if (text is null) Clear(subject);
        else if (Raise(subject, text, long.MaxValue)) log.Warning("{0}", text);
    }

    public string? Find(string subject) => _current.GetValueOrDefault(subject).Text;

    public void Clear(string subject)
    {
        if (_current.Remove(subject)) Publish();
    }

    public void Tick(long nowMs)
    {
        var over = _current.Where(w => w.Value.UntilMs <= nowMs).Select(w => w.Key).ToArray();
        foreach (var subject in over) _current.Remove(subject);
        if (over.Length > 0) Publish();
    }

    private void Publish() => changed?.Invoke(new(All, _current.Values.Aggregate(NodeConditions.None, (all, w) => all | w.Code)));
}
