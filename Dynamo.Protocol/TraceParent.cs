using System.Diagnostics;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>
/// The span that a request, or a part of it, belongs to: a W3C trace context. Only requests that their client records have one, so the client decides what is
/// traced, and all others are spared the bytes.
/// </summary>
internal sealed record TraceParent(ActivityTraceId Trace, ActivitySpanId Span)
{
    private const int TraceBytes = 16;
    private const int SpanBytes = 8;

    /// <returns>Null: the span is not recorded.</returns>
    public static TraceParent? Of(Activity? span) => span is { Recorded: true } ? new TraceParent(span.TraceId, span.SpanId) : null;

    /// <summary>Begins a span below this one. It does not become the thread's current one, since actors serve many requests in turn.</summary>
    /// <returns>Null: nobody listens.</returns>
    public Activity? Begin(ActivitySource source, string name, ActivityKind kind)
    {
        var current = Activity.Current;
        var span = source.StartActivity(name, kind, new ActivityContext(Trace, Span, ActivityTraceFlags.Recorded, isRemote: true));
        Activity.Current = current;
        return span;
    }

    /// <summary>Ends a span that is not the thread's current one.</summary>
    /// <param name="failure">Null: what it stands for succeeded.</param>
    public static void End(Activity span, string? failure)
    {
        if (failure is not null) span.SetStatus(ActivityStatusCode.Error, failure);
        var current = Activity.Current;
        span.Stop();
        Activity.Current = current;
    }

    internal void Write(ByteWriter to)
    {
        Span<byte> bytes = stackalloc byte[TraceBytes + SpanBytes];
        Trace.CopyTo(bytes[..TraceBytes]);
        Span.CopyTo(bytes[TraceBytes..]);
        to.Bytes(bytes);
    }

    internal static TraceParent Read(ref ByteReader from)
    {
        var bytes = from.BytesInPlace();
        return bytes.Length == TraceBytes + SpanBytes
            ? new TraceParent(ActivityTraceId.CreateFromBytes(bytes[..TraceBytes]), ActivitySpanId.CreateFromBytes(bytes[TraceBytes..]))
            : throw new MalformedBytesException($"a trace context of {bytes.Length} bytes");
    }
}
