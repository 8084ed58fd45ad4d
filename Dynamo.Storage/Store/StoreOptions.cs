using Dynamo.Core.Versioning;

namespace Dynamo.Storage.Store;

/// <param name="Engine">The name of the back end, as in the settings.</param>
/// <param name="NewId">Makes the id of a store that is new, or that may have lost dots which others have seen.</param>
internal sealed record StoreOptions(string Engine, StoreOwner Owner, Func<StoreId> NewId)
{
    /// <summary>The back end outlives the process, and its reads may block.</summary>
    public bool IsDurable { get; init; }

    public bool SyncsCommits { get; init; }

    /// <summary>The operator has marked the store as a copy, which must not keep the id of its original.</summary>
    public bool IsCopy { get; init; }

    /// <inheritdoc cref="StorageSettings.RequiresStore"/>
    public bool RequiresStore { get; init; }

    public ClusterRename? Rename { get; init; }

    public ICommitWitness? Witness { get; init; }

    /// <summary>A commit that has reached either limit takes no further job.</summary>
    public (int Writes, long Bytes) MaxCommit { get; init; } = (int.MaxValue, long.MaxValue);

    /// <summary>Writes that would exceed either limit while they wait are refused.</summary>
    public (int Writes, long Bytes) MaxQueue { get; init; } = (int.MaxValue, long.MaxValue);

    /// <summary>The setting dynamo.storage.reserve; null: auto.</summary>
    public long? ReserveBytes { get; init; }

    /// <summary>The record cache's memory for records; 0: no cache.</summary>
    public long CacheBytes { get; init; }

    /// <summary>Its memory for digests. Null: as much again.</summary>
    public long? DigestCacheBytes { get; init; }

    /// <summary>The memory of the <see cref="NameCache"/>; 0: no cache.</summary>
    public long NameCacheBytes { get; init; }

    /// <summary>The memory of the <see cref="KeyLog"/>, while that runs.</summary>
    public long KeyLogBytes { get; init; } = 16 << 20;

    /// <summary>See <see cref="Backend.IRowReader.HasCheapSeeks"/>. Only true of the tiny stores of tests.</summary>
    public bool HasCheapSeeks { get; init; }

    /// <summary>The limit on preloads in flight.</summary>
    public int ReadThreads { get; init; } = 1;

    /// <summary>Wraps the code that notifies the callers of one commit, so that their replies share a send.</summary>
    public Action<Action> Notify { get; init; } = notify => notify();

    /// <summary>The size above which a collection is named in a warning: a million, and room for the sampling error.</summary>
    public long MaxCollectionItems { get; init; } = 1_130_000;

    /// <summary>Receives a line for the operator about each fault, recovery and conversion.</summary>
    public Action<string> Log { get; init; } = _ => { };

    /// <summary>For a state that was read at the start: a crash may have cost acknowledged commits.</summary>
    public bool MayHaveLostTail(StoreState stored) =>
        stored.MayLackTail && !(Witness?.Last is { } last && last.Store == stored.Id && last.Commit <= stored.Commits);
}
