using System.Security.Cryptography;
using System.Text;

namespace Dynamo.Core.Ring;

/// <summary>The bucket that holds the entries of all indexes of a site (docs/internals/key-formats.md).</summary>
internal static class IndexBucket
{
    public const string Prefix = "indexes.";

    private const int HashBytes = 16;

    public static string Of(string site) => Prefix + (Prefix.Length + site.Length <= StorageKey.MaxBucketBytes ? site
        : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(site)), 0, HashBytes));

    /// <summary>The indexed bucket, which is the first part of an entry's key.</summary>
    /// <returns>Null: the bytes do not begin with a whole part.</returns>
    public static string? SourceOf(ReadOnlySpan<byte> key) =>
        SortKeyFormat.FirstOfSeveral(key) is { } part ? Encoding.UTF8.GetString(part) : null;
}
