namespace Dynamo.Remoting;

/// <summary>A payload to be sent: a message between the bytes that are around it.</summary>
internal readonly ref struct OutgoingFrame(ReadOnlySpan<byte> before, DirectBytes content, ReadOnlySpan<byte> after)
{
    public ReadOnlySpan<byte> Before { get; } = before;

    public DirectBytes Content { get; } = content;

    public ReadOnlySpan<byte> After { get; } = after;

    public int Length => Before.Length + Content.Length + After.Length;

    /// <summary>A payload that never changes.</summary>
    public static OutgoingFrame Of(ReadOnlyMemory<byte> payload) =>
        new([], payload.Length > FrameFormat.Large ? new DirectBytes([], [(0, payload)]) : new DirectBytes(payload.Span, []), []);
}
