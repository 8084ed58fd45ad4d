namespace Dynamo.Persistence.Format;

/// <summary>The item that makes a snapshot visible. It is written after the parts.</summary>
/// <param name="Hash">XXH3 of the whole encoded <see cref="Payload"/>.</param>
/// <param name="Parts">The number of items that hold the bytes after <paramref name="Start"/>.</param>
/// <param name="Start">The first bytes, which are all bytes of a small snapshot.</param>
internal sealed record SnapshotRoot(ulong Hash, int Parts, ReadOnlyMemory<byte> Start)
{
    public static SnapshotRoot Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        return new(from.Fixed64(), from.Int(), value[^from.Left..]);
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin(Start.Length);
        to.Fixed64(Hash);
        to.Count(Parts);
        to.Append(Start.Span);
        return to.ToArray();
    }
}
