using System.Collections.Immutable;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>
/// Asks a replica for the next items of a query.
/// </summary>
/// <param name="Item">Any item of the collection.</param>
/// <param name="Max">The page ends after this many live items.</param>
/// <param name="WantsSets">False: digests suffice.</param>
internal sealed record ItemsRequest(StorageKey Item, SortRange Range, int Max, bool WantsSets) : StoreRequest
{
    /// <inheritdoc cref="KeysRequest.AllowsStale"/>
    public bool AllowsStale { get; init; }
}

/// <summary>One replica's page of a listing or query.</summary>
internal interface IReplicaPage : IWireMessage
{
    /// <inheritdoc cref="ReadAnswers.RefusesWrites"/>
    bool RefusesWrites { get; }
}

internal sealed record ItemsPage(ReplicaItems Items, bool RefusesWrites) : IReplicaPage;

internal static class ItemsCodec
{
    public static void Write(ByteWriter to, ItemsRequest m)
    {
        to.Key(m.Item);
        Write(to, m.Range);
        to.Count(m.Max);
        to.Bool(m.WantsSets);
        to.Bool(m.AllowsStale);
    }

    public static ItemsRequest ReadRequest(ref ByteReader from) =>
        new(ReadItem(ref from), ReadRange(ref from), from.Int(), from.Bool()) { AllowsStale = from.Bool() };

    public static void Write(ByteWriter to, ItemsPage m)
    {
        to.List(m.Items.Page.Keys, listed =>
        {
            to.PlacedKey(listed.Key);
            to.Fixed64(listed.Digest);
            to.Bool(listed.IsLive);
        });
        to.List(m.Items.Sets, set => to.Nullable(set, VersionCodec.Write));
        to.MaybeKey(m.Items.Page.ScannedTo);
        to.Bool(m.RefusesWrites);
    }

    public static ItemsPage ReadPage(ref ByteReader from)
    {
        var keys = from.List(20, static (ref item) => new ListedKey(item.PlacedKey(), item.Fixed64(), item.Bool()));
        ImmutableArray<VersionSet?> sets = from.List(1, static (ref item) => item.Nullable(VersionCodec.ReadVersionSet));
        if (!sets.IsEmpty && sets.Length != keys.Length) throw new MalformedBytesException("a page lacks some of its sets");
        var scannedTo = from.MaybeKey();
        return new(new(new ReplicaPage(keys, scannedTo, IsEnd: scannedTo is null), sets), from.Bool());
    }

    public static void Write(ByteWriter to, SortRange range)
    {
        to.Bytes(range.Lower);
        to.Bool(range.Upper is not null);
        if (range.Upper is { } upper) to.Bytes(upper);
        to.Bool(range.IsDescending);
    }

    public static SortRange ReadRange(ref ByteReader from) =>
        new(from.BytesInPlace().ToArray(), from.Bool() ? from.BytesInPlace().ToArray() : null, from.Bool());

    public static StorageKey ReadItem(ref ByteReader from) =>
        from.Key() is { IsItem: true } item ? item : throw new MalformedBytesException("a query names no collection");
}
