using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>
/// Asks a gossiper for one step of <see cref="Core.Patches.LinearizableSwitch"/>. Answered by <see cref="Acknowledged"/>
/// or <see cref="AdminRefused"/>.
/// </summary>
internal sealed record SwitchLinearizable(string Bucket, Linearizability Next, long FromVersion) : IWireMessage;

/// <summary>
/// Asks a replica for the next keys of a bucket that have a value or a proposal, once its earlier writes are stored.
/// Answered by <see cref="HeldKeys"/> or <see cref="AdminRefused"/>.
/// </summary>
internal sealed record HeldKeysRequest(string Bucket, StorageKey? After, HeldKeysPurpose Purpose) : IWireMessage;

internal enum HeldKeysPurpose : byte
{
    /// <summary>The caller needs proof that the bucket is empty. It gets every key, and a failed store refuses.</summary>
    ProveEmpty,

    /// <summary>The caller drops the bucket. It gets only the keys that a listing would miss.</summary>
    Drop,
}

/// <param name="ScannedTo">Where the next page starts; null: this page is the last.</param>
internal sealed record HeldKeys(ImmutableArray<StorageKey> Keys, StorageKey? ScannedTo) : IWireMessage;

internal static class LinearizableCodec
{
    public static void Write(ByteWriter to, SwitchLinearizable order)
    {
        to.Text(order.Bucket);
        to.Byte((byte)order.Next);
        to.Count(order.FromVersion);
    }

    public static SwitchLinearizable ReadSwitch(ref ByteReader from)
    {
        var order = new SwitchLinearizable(from.Text(), (Linearizability)from.Byte(), from.Count());
        return Enum.IsDefined(order.Next) ? order
            : throw new MalformedBytesException($"unknown state {order.Next} of an option");
    }

    public static void Write(ByteWriter to, HeldKeysRequest request)
    {
        to.Text(request.Bucket);
        to.MaybeKey(request.After);
        to.Byte((byte)request.Purpose);
    }

    public static HeldKeysRequest ReadRequest(ref ByteReader from)
    {
        var request = new HeldKeysRequest(from.Text(), from.MaybeKey(), (HeldKeysPurpose)from.Byte());
        return Enum.IsDefined(request.Purpose) ? request
            : throw new MalformedBytesException($"unknown purpose {request.Purpose} of a request for held keys");
    }

    public static void Write(ByteWriter to, HeldKeys page)
    {
        to.List(page.Keys, key => to.Key(key));
        to.MaybeKey(page.ScannedTo);
    }

    public static HeldKeys ReadKeys(ref ByteReader from) =>
        new(from.List(3, static (ref item) => item.Key()), from.MaybeKey());
}
