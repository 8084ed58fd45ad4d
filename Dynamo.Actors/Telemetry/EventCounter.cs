using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;

namespace Dynamo.Actors.Telemetry;

/// <summary>Counts events. The count is shown from the start, as 0: to a monitor, a counter that is absent may mean anything.</summary>
internal sealed class EventCounter
{
    private long _count;

    internal EventCounter(Meter meter, string name, string unit, string description) =>
        meter.CreateObservableCounter(name, () => Volatile.Read(ref _count), unit, description);

    public void Add(long count) => Interlocked.Add(ref _count, count);
}

/// <summary>Counts events by kind, as <see cref="EventCounter"/> does.</summary>
/// <typeparam name="TKind">Of bytes from 0 on, without gaps.</typeparam>
internal sealed class EventCounter<TKind>
    where TKind : struct, Enum
{
    private readonly long[] _counts;

    /// <param name="tag">The name of the tag whose value is the kind.</param>
    internal EventCounter(Meter meter, string name, string unit, string description, string tag)
    {
        KeyValuePair<string, object?>[] tags = [.. Enum.GetValues<TKind>().Select(kind => KeyValuePair.Create(tag, (object?)InWords(kind)))];
        _counts = new long[tags.Length];
        meter.CreateObservableCounter(
            name, () => tags.Select((t, kind) => new Measurement<long>(Volatile.Read(ref _counts[kind]), t)), unit,
            $"{description} Labels: {tag}.");
    }

    public void Add(TKind kind, long count = 1) => Interlocked.Add(ref _counts[Unsafe.BitCast<TKind, byte>(kind)], count);

    // OtherCluster: other-cluster.
    private static string InWords(TKind kind) => string.Concat(kind.ToString().Select((c, i) => char.IsUpper(c) && i > 0 ? $"-{c}" : $"{c}")).ToLowerInvariant();
}
