namespace Dynamo.Remoting;

/// <summary>
/// An Akka.NET serializer whose messages take the shorter way between systems (<see cref="DirectRef"/>, <see cref="DirectDelivery"/>). They may come from anyone, and name no actors: the checks
/// and the address that Akka.Remote has for those are not there.
/// </summary>
internal interface IDirectSerializer
{
    /// <summary>The serializer's number on the wire.</summary>
    int Identifier { get; }

    /// <summary>The kind of a message, on the wire.</summary>
    string Manifest(object message);

    /// <returns>The message's bytes, until the next call on this thread.</returns>
    DirectBytes Write(object message);

    /// <param name="bytes">Never change: the message may keep parts of them.</param>
    /// <param name="manifest">What <see cref="Manifest"/> said of the message.</param>
    object Read(ReadOnlyMemory<byte> bytes, string manifest);

    /// <param name="lent">Gone after the call.</param>
    /// <param name="manifest">What <see cref="Manifest"/> said of the message.</param>
    object ReadLent(ReadOnlySpan<byte> lent, string manifest);
}

/// <summary>The bytes of a message.</summary>
/// <param name="written">All but what is apart.</param>
/// <param name="apart">Long values, which belong at these places between the written bytes. They are sent from where they are, and never change.</param>
internal readonly ref struct DirectBytes(ReadOnlySpan<byte> written, IReadOnlyList<(int At, ReadOnlyMemory<byte> Bytes)> apart)
{
    public ReadOnlySpan<byte> Written { get; } = written;

    public IReadOnlyList<(int At, ReadOnlyMemory<byte> Bytes)> Apart { get; } = apart;

    public int Length
    {
        get
        {
            var length = Written.Length;
            for (var i = 0; i < Apart.Count; i++) length += Apart[i].Bytes.Length;
            return length;
        }
    }
}
