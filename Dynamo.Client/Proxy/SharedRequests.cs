using Dynamo.Core.Buckets;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// The requests that any replica of the key can coordinate as well as the first one, so that they may go where others go anyway. A replica's own copy may lack a
/// write for some milliseconds after it was answered: what depends on that copy alone goes to the first replica, which has coordinated the writes before.
/// </summary>
internal static class SharedRequests
{
    public static bool Include(ClientRequest request, BucketOptions bucket) =>
        (request.Quorum.IsMajority || (request.Quorum.IsNone && bucket.Quorum.R + bucket.Quorum.W > bucket.Quorum.N))
        && request switch
        {
            GetRequest or QueryRequest or PutPageRequest or GetPageRequest { NeedsFirstPrimary: false } => true,
            PutRequest { IsDelete: false, Terms: null or { Condition: PutCondition.None, Operation: null } } put =>
                // Stamps of one clock need no second round (docs/decisions/replication.md).
                bucket.Conflicts == ConflictMode.Siblings && !Outbox.IsLarge(put),
            _ => false,
        };
}
