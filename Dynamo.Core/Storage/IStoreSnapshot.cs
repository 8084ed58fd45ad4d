using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Storage;

/// <summary>A store's own records, tombstones included, as they were at one moment. Used by one thread at a time; gives its space back when it is disposed.</summary>
internal interface IStoreSnapshot : IDisposable
{
    /// <summary>The token ranges in which the snapshot may lack acknowledged writes.</summary>
    StoreGaps Gaps => StoreGaps.None;

    /// <summary>The snapshot includes this commit, and may include later ones.</summary>
    long Commit => 0;

    /// <summary>False: a token range is as in an earlier snapshot of the same open store. Reads no row.</summary>
    /// <param name="commit">The earlier snapshot's <see cref="Commit"/>.</param>
    bool MayDifferFrom(long commit, Token first, Token last) => true;

    /// <summary>Like <see cref="IStorageEngine.Scan"/>.</summary>
    IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max);

    /// <summary>Like <see cref="IStorageEngine.Read"/> of an own record.</summary>
    Record Read(StorageKey key);
}
