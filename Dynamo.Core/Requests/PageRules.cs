using Dynamo.Core.Buckets;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Requests;

/// <summary>The buckets whose keys may be read and written in pages. Clients and nodes decide alike.</summary>
internal static class PageRules
{
    /// <summary>A linearizable key needs rounds of its own. Nodes of 0.15.0 know no pages.</summary>
    public static bool AllowsReads(ClusterState state, string bucket) => state.Level >= FeatureLevel.V0160
        && (state.BucketTable.Linearizable.Count == 0 || state.LinearizabilityOf(bucket) == Linearizability.Off);

    /// <summary>A last-write-wins put may need a second stamp, which a page cannot give to one of its items.</summary>
    public static bool AllowsWrites(ClusterState state, string bucket, BucketOptions options) =>
        options.Conflicts == ConflictMode.Siblings && AllowsReads(state, bucket);
}
