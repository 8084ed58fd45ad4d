using System.Collections.Immutable;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>
/// Encodes the siblings' content headers and the update log as version vector entries with a count of 0, eight bytes each.
/// Such entries name no write. They exist only in the encoded set, never in a clock or digest.
/// </summary>
internal static class ContentEntries
{
    /// <returns>The entries to append to the vector; empty if the set has neither.</returns>
    public static ImmutableArray<Dot> Of(VersionSet set)
    {
        if (set.Updates.IsEmpty && set.Siblings.All(sibling => sibling.Content is null)) return [];
        var payload = new ByteWriter(64 + set.Updates.Bytes);
        foreach (var sibling in set.Siblings) ContentHeaders.Write(payload, sibling.Content);
        set.Updates.Write(payload, set.Clock);
        while (payload.Length % sizeof(ulong) != 0) payload.Byte(0);

        var words = ByteReader.OfLent(payload.Written);
        var entries = ImmutableArray.CreateBuilder<Dot>(payload.Length / sizeof(ulong));
        while (!words.AtEnd) entries.Add(new Dot(new Tenure(new StoreId(words.Fixed64()), 0), 0));
        return entries.MoveToImmutable();
    }

    /// <summary>Removes the entries from the end of a decoded vector.</summary>
    /// <returns>The encoded content headers of each sibling, in order, then the log; empty if there is neither.</returns>
    public static ReadOnlySpan<byte> Take(scoped ref ImmutableArray<Dot> vector)
    {
        var start = vector.Length;
        while (start > 0 && vector[start - 1].Count == 0) start--;
        if (start == vector.Length) return [];
        var payload = new ByteWriter((vector.Length - start) * sizeof(ulong));
        foreach (var entry in vector.AsSpan()[start..]) payload.Fixed64(entry.Tenure.Store.Value);
        vector = vector[..start];
        return payload.Written;
    }
}
