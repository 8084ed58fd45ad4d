using System.IO.Hashing;
using System.Text;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <param name="Bucket">A hash of the bucket's name.</param>
/// <param name="IsUpkeep">The request writes an index entry, or reads one before that. Lookups query their entries.</param>
internal readonly record struct Party(ulong Bucket, bool IsUpkeep = false);

/// <summary>Names the bucket against whose share of the node's limit a request counts.</summary>
/// <param name="site">The cluster's name.</param>
internal sealed class Parties(string site)
{
    private readonly byte[] _entriesBucket = Encoding.UTF8.GetBytes(IndexBucket.Of(site));

    /// <summary>One bucket holds the entries of all indexes, so an entry counts for the indexed bucket.</summary>
    public Party Of(ClientRequest request)
    {
        if (request is ListRequest list) return new(Of(list.Bucket));
        var key = request.Key;
        if (key.BucketName.SequenceEqual(_entriesBucket) && IndexBucket.SourceOf(key.Key) is { } indexed)
            return new(Of(indexed), IsUpkeep: key.IsItem && request is not QueryRequest);
        return new(XxHash3.HashToUInt64(key.BucketName));
    }

    // Keys store the default bucket as an empty name.
    private static ulong Of(string bucket) =>
        XxHash3.HashToUInt64(bucket == StorageKey.DefaultBucket ? [] : Encoding.UTF8.GetBytes(bucket));
}
