using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>A store's own records, tombstones included, as they were at one moment. Used by one thread at a time; gives its space back when it is disposed.</summary>
public interface IStoreSnapshot : IDisposable
{
    /// <summary>The token ranges in which the snapshot may lack acknowledged writes.</summary>
    StoreGaps Gaps => StoreGaps.None;

    /// <summary>Like <see cref="IStorageEngine.Scan"/>.</summary>
    IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max);
}
