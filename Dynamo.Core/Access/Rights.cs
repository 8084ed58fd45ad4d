using Dynamo.Core.Indexes;

namespace Dynamo.Core.Access;

/// <summary>What one confined credential may do. Every endpoint decides by <see cref="Allows"/>.</summary>
internal sealed class Rights(string credential, Grant[] grants, string indexBucket)
{
    private readonly Dictionary<string, AccessRight> _buckets = grants.Where(grant => grant.Scope == GrantScope.Bucket)
        .ToDictionary(grant => grant.Name, grant => grant.Right, StringComparer.Ordinal);

    private readonly Grant[] _prefixes = Array.FindAll(grants, grant => grant.Scope == GrantScope.Prefix);

    /// <summary>Null: the credential may read the metrics.</summary>
    public string? WhyNotMetrics =>
        Array.Exists(grants, grant => grant is { Scope: GrantScope.Metrics, Right: AccessRight.Read })
        ? null : $"{credential} has no read access to the metrics{Cure(AccessRight.Read, "", GrantScope.Metrics)}";

    /// <param name="key">The first bytes of all keys that the request may touch.</param>
    public bool Allows(AccessRight right, string bucket, ReadOnlySpan<byte> key = default) =>
        Covers(right, bucket) || (SourceOf(bucket, key) is { } source && Covers(right, source));

    /// <returns>Null: the request is allowed.</returns>
    /// <inheritdoc cref="Allows"/>
    public string? WhyNot(AccessRight right, string bucket, ReadOnlySpan<byte> key = default)
    {
        if (Allows(right, bucket, key)) return null;
        var source = SourceOf(bucket, key) ?? bucket;
        return $"{credential} has no {Grant.WordOf(right)} access to bucket {source}{Cure(right, source, GrantScope.Bucket)}";
    }

    /// <summary>The refusal of a request that no grant can allow.</summary>
    public string Refuse(string request) => $"{credential} is confined by grants, which do not allow {request}";

    /// <summary>Whether the credential may learn the bucket's name and options.</summary>
    public bool Sees(string bucket) => bucket == indexBucket || Covers(AccessRight.Read, bucket);

    /// <summary>A prefix such as "in" must not open the index entries of all buckets, of this site or of a linked one.</summary>
    public static bool PrefixCovers(string prefix, string bucket) => prefix.Length == 0
        || (bucket.StartsWith(prefix, StringComparison.Ordinal) && !bucket.StartsWith(IndexBucket.Prefix, StringComparison.Ordinal));

    private string Cure(AccessRight right, string name, GrantScope scope) =>
        grants.Length > 0 ? "" : $", because it has no grant. To give it one, with read or write: {new Grant(credential, right, name, scope).Command}";

    private string? SourceOf(string bucket, ReadOnlySpan<byte> key) =>
        bucket == indexBucket ? IndexBucket.SourceOf(key) : null;

    private bool Covers(AccessRight right, string bucket)
    {
        if (_buckets.TryGetValue(bucket, out var granted) && granted >= right) return true;
        foreach (var grant in _prefixes)
            if (grant.Right >= right && PrefixCovers(grant.Name, bucket)) return true;
        return false;
    }
}
