using Dynamo.Core.Gossip;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Client.Indexes;

/// <summary>The refusal of a name that is not a declared index.</summary>
internal static class MissingIndex
{
    /// <summary>The message lists the bucket's declared indexes, since the name is usually a misspelling of one.</summary>
    public static DynamoBadRequestException Refusal(ClusterState state, string bucket, string name)
    {
        var missing = IndexGeneration.Of(state, bucket, name).Missing();
        var names = IndexGeneration.DeclaredIn(state).Where(index => index.Bucket == bucket).Select(index => index.Name);
        var declared = string.Join(", ", names.Order(StringComparer.Ordinal));
        var hint = declared == "" ? "it has no declared index" : $"its declared indexes: {declared}";
        return DynamoBadRequestException.Of(missing with { Reason = $"{missing.Reason} ({hint})" });
    }
}
