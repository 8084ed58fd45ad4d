using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>The small forms that the conversations share.</summary>
internal static class WireForms
{
    private const int CountFlag = 1 << 30;

    public static void Node(this ByteWriter to, NodeId node) => to.Text(node.Name);

    public static NodeId Node(this ref ByteReader from) => new(from.Text());

    public static void MaybeNode(this ByteWriter to, NodeId? node)
    {
        if (node is { } named) to.Node(named);
        else to.Byte(0);
    }

    public static NodeId? MaybeNode(this ref ByteReader from) => from.Text() is { Length: > 0 } name ? new NodeId(name) : null;

    public static void Nodes(this ByteWriter to, ImmutableArray<NodeId> nodes)
    {
        to.Count(nodes.Length);
        foreach (var node in nodes) to.Node(node);
    }

    public static ImmutableArray<NodeId> Nodes(this ref ByteReader from) =>
        from.List(1, static (ref item) => item.Node());

    public static void Ints(this ByteWriter to, ImmutableArray<int> numbers)
    {
        to.Count(numbers.Length);
        foreach (var number in numbers) to.Count(number);
    }

    public static ImmutableArray<int> Ints(this ref ByteReader from) => from.List(1, static (ref item) => item.Int());

    public static void Key(this ByteWriter to, StorageKey key) => to.Bytes(key.Encoded);

    public static StorageKey Key(this ref ByteReader from) => StorageKey.FromEncoded(from.BytesInPlace());

    /// <summary>A key with its token, so that a node need not hash again what another one has hashed. A client's token is not to be trusted.</summary>
    public static void PlacedKey(this ByteWriter to, StorageKey key)
    {
        to.Fixed64(key.Token.Value);
        to.Key(key);
    }

    public static StorageKey PlacedKey(this ref ByteReader from)
    {
        var token = new Token(from.Fixed64());
        return StorageKey.FromEncoded(from.BytesInPlace(), token);
    }

    public static void MaybeKey(this ByteWriter to, StorageKey? key) => to.Bytes(key?.Encoded ?? []);

    public static StorageKey? MaybeKey(this ref ByteReader from) => from.BytesInPlace() is { IsEmpty: false } key ? StorageKey.FromEncoded(key) : null;

    /// <summary>A small number, with a flag that a later release has added in bit 30.</summary>
    public static void FlaggedCount(this ByteWriter to, int value, bool flag) => to.Count(value | (flag ? CountFlag : 0));

    public static int FlaggedCount(this ref ByteReader from, out bool flag)
    {
        var value = from.Int();
        flag = (value & CountFlag) != 0;
        return value & ~CountFlag;
    }

    /// <summary>A number that may be absent: 0, or the number plus one.</summary>
    public static void MaybeCount(this ByteWriter to, int? value) => to.Count(value + 1L ?? 0);

    public static int? MaybeCount(this ref ByteReader from) => from.Count() switch
    {
        0 => null,
        var value and <= 1L + int.MaxValue => (int)(value - 1),
        _ => throw new MalformedBytesException("a number beyond 2^31"),
    };
}
