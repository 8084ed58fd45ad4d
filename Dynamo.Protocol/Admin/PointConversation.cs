using System.Collections.Immutable;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

// What the follower of a cluster asks for its points (docs/decisions/backups.md#points). Nodes of 0.15.0 know none of it.

/// <summary>Makes a store log its changed keys for ten more minutes; answered by <see cref="KeysLogged"/>.</summary>
/// <param name="Id">Random, and not 0.</param>
internal sealed record LogKeys(ulong Id) : IWireMessage;

/// <param name="Place">Each later snapshot of the store includes it.</param>
internal sealed record KeysLogged(LogPlace Place) : IWireMessage;

/// <summary>
/// Like <see cref="TakeSnapshot"/>, but nothing is hashed. Answered by <see cref="SnapshotCoverage"/>, or by
/// <see cref="AdminRefused"/> if the store's log is broken.
/// </summary>
internal sealed record TakePoint(ulong Id, LogPlace Since) : IWireMessage;

/// <summary>Lists the keys that were logged for a point; answered by <see cref="ChangedKeys"/>, or <see cref="AdminRefused"/>.</summary>
/// <param name="Skip">The number of keys that the asker has.</param>
internal sealed record ChangedKeysRequest(ulong Id, int Skip) : IWireMessage;

/// <param name="Keys">Empty: there are no more.</param>
internal sealed record ChangedKeys(ImmutableArray<StorageKey> Keys) : IWireMessage;

/// <summary>Reads records from a point's snapshot; answered by <see cref="RecordsPage"/>, or <see cref="AdminRefused"/>.</summary>
/// <param name="Keys">In the order of the store.</param>
internal sealed record PointRecordsRequest(ulong Id, ImmutableArray<StorageKey> Keys, BackupPlace At) : IWireMessage;

/// <summary>As <see cref="LastBackup"/>, for the last point that can be restored.</summary>
internal sealed record LastPoint(long? AgeMs) : IWireMessage;

internal static class PointCodec
{
    /// <summary>The room for the keys of one message.</summary>
    public static ByteBudget KeyRoom => new(128 << 10, 2000);

    public static void Write(ByteWriter to, LogPlace place)
    {
        to.Fixed64(place.Log);
        to.Count(place.Commit);
    }

    public static LogPlace ReadPlace(ref ByteReader from) => new(from.Fixed64(), from.Count());

    public static void Write(ByteWriter to, TakePoint m)
    {
        to.Fixed64(m.Id);
        Write(to, m.Since);
    }

    public static TakePoint ReadTake(ref ByteReader from) => new(from.Fixed64(), ReadPlace(ref from));

    public static void Write(ByteWriter to, ChangedKeysRequest m)
    {
        to.Fixed64(m.Id);
        to.Count(m.Skip);
    }

    public static void Write(ByteWriter to, ImmutableArray<StorageKey> keys) => to.List(keys, key => to.PlacedKey(key));

    public static ImmutableArray<StorageKey> ReadKeys(ref ByteReader from) => from.List(10, static (ref key) => key.PlacedKey());

    public static void Write(ByteWriter to, PointRecordsRequest m)
    {
        to.Fixed64(m.Id);
        Write(to, m.Keys);
        BackupCodec.Write(to, m.At);
    }

    public static PointRecordsRequest ReadRecordsRequest(ref ByteReader from) =>
        new(from.Fixed64(), ReadKeys(ref from), BackupCodec.ReadPlace(ref from));
}
