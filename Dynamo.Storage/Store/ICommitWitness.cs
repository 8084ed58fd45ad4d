using Dynamo.Core.Versioning;

namespace Dynamo.Storage.Store;

/// <summary>
/// Keeps the last commit of a store that does not sync, in memory that outlives the process but not the machine. A store
/// that reopens with that commit has lost nothing, whatever ended its process (docs/decisions/identity.md).
/// </summary>
internal interface ICommitWitness
{
    /// <summary>Null: there is no evidence.</summary>
    (StoreId Store, long Commit)? Last { get; set; }
}
