namespace Dynamo.Core.Ring;

/// <summary>
/// The encoding of a key with a sort key, which is permanent (docs/decisions/storage.md): the flag plus the length of the
/// bucket's name, the name, the key with each 00 as 00 FF, the terminator 00 01, and the sort key.
/// </summary>
internal static class ItemFormat
{
    public const byte Flag = 0x80;

    /// <summary>The bits of an item's token that come from its own hash. The other 14 are those of its collection.</summary>
    public const ulong OwnBits = ulong.MaxValue >> 14;

    private const byte Escape = 0xff;

    public static ReadOnlySpan<byte> Terminator => [0, 1];

    /// <summary>The length of the first byte and the bucket's name, in a key with or without a sort key.</summary>
    public static int HeadBytes(ReadOnlySpan<byte> encoded) => 1 + (encoded[0] & ~Flag);

    /// <summary>The first bytes of the items whose keys begin like an encoded plain key.</summary>
    public static byte[] StartOf(ReadOnlySpan<byte> plain) => Flagged(plain, extraBytes: 0);

    /// <param name="plain">The encoded key of the collection.</param>
    public static byte[] Encode(ReadOnlySpan<byte> plain, ReadOnlySpan<byte> sortKey)
    {
        var encoded = Flagged(plain, Terminator.Length + sortKey.Length);
        Terminator.CopyTo(encoded.AsSpan(^(Terminator.Length + sortKey.Length)));
        sortKey.CopyTo(encoded.AsSpan(^sortKey.Length));
        return encoded;
    }

    /// <returns>The position of the sort key; -1: the key has a bad escape or no terminator.</returns>
    public static int SortStart(ReadOnlySpan<byte> item)
    {
        for (var at = HeadBytes(item); at < item.Length; at += 2)
        {
            var zero = item[at..].IndexOf((byte)0);
            if (zero < 0 || (at += zero) == item.Length - 1) break;
            if (item[at..].StartsWith(Terminator)) return at + Terminator.Length;
            if (item[at + 1] != Escape) break;
        }
        return -1;
    }

    /// <summary>Neither the key nor the sort key may be empty.</summary>
    public static bool IsValid(ReadOnlySpan<byte> item) =>
        SortStart(item) is var start && start > HeadBytes(item) + Terminator.Length && start < item.Length;

    /// <summary>The key without its escapes.</summary>
    public static ReadOnlyMemory<byte> KeyOf(byte[] item)
    {
        var escaped = item.AsMemory(HeadBytes(item)..(SortStart(item) - Terminator.Length));
        if (!escaped.Span.Contains((byte)0)) return escaped;
        var key = new byte[escaped.Length - escaped.Span.Count((byte)0)];
        for (int from = 0, to = 0; to < key.Length; from += key[to++] == 0 ? 2 : 1) key[to] = escaped.Span[from];
        return key;
    }

    private static byte[] Flagged(ReadOnlySpan<byte> plain, int extraBytes)
    {
        var head = HeadBytes(plain);
        var flagged = new byte[plain.Length + plain[head..].Count((byte)0) + extraBytes];
        plain[..head].CopyTo(flagged);
        flagged[0] |= Flag;
        var at = head;
        foreach (var next in plain[head..])
            if ((flagged[at++] = next) == 0) flagged[at++] = Escape;
        return flagged;
    }
}
