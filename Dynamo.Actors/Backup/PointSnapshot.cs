using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Backup;

/// <summary>The snapshot of one point, with the keys that this store has changed since the point before.</summary>
/// <param name="changed">In the order of the store.</param>
internal sealed class PointSnapshot(IStoreSnapshot records, StorageKey[] changed, ReplicaCoverage coverage) : IDisposable
{
    public ReplicaCoverage Coverage => coverage;

    public ChangedKeys KeysAfter(int skipped)
    {
        var room = PointCodec.KeyRoom;
        return new([.. changed.Skip(skipped).TakeWhile(key => room.TryTake(key.Encoded.Length))]);
    }

    /// <exception cref="StoreException">A record cannot be read.</exception>
    public BackupPage Page(PointRecordsRequest asked, int pageBytes)
    {
        var next = asked.At.After is { } done ? asked.Keys.Count(key => StorageKey.Compare(key, done) <= 0) : 0;
        // One record at a time, because each may be large.
        return BackupPage.From(asked.At, pageBytes, (_, _) =>
            next < asked.Keys.Length ? [new(asked.Keys[next], records.Read(asked.Keys[next++]))] : []);
    }

    public void Dispose() => records.Dispose();
}
