using System.Security.Cryptography;
using System.Text;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Indexes;

/// <summary>The bucket with the entries of all indexes of one site (docs/internals/key-formats.md).</summary>
internal static class IndexBucket
{
    public const string Prefix = "indexes.";
    public const string CursorName = "cursor";

    /// <summary>A register of this bucket. It has a value while the bucket is being dropped.</summary>
    public const string DropRegister = "entries-dropping";

    private const int HashBytes = 16;

    public static string Of(string site) =>
        Prefix + (Prefix.Length + site.Length <= StorageKey.MaxBucketBytes ? site : HashOf(Encoding.UTF8.GetBytes(site)));

    /// <summary>The bucket holds the entries of this site, or of one that is or was linked.</summary>
    public static bool Is(string bucket, ClusterState state, string site) =>
        state.Links.Datacenters.Keys.Append(site).Any(name => Of(name) == bucket);

    /// <summary>
    /// Fits terms and keys of any length into a key. Users choose both, so collisions must be hard to find.
    /// </summary>
    public static string HashOf(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes), 0, HashBytes);

    public static bool IsDropping(ClusterState state, string bucket) =>
        state.BucketTable[bucket].Registers[DropRegister].Value != "";

    /// <summary>
    /// Differs in another cluster, and after a drop of the bucket. An index is complete only for one origin.
    /// </summary>
    public static string OriginOf(ClusterState state, string bucket) =>
        $"{state.Header.FoundingId}.{state.BucketTable[bucket].Registers[DropRegister].Version}";

    /// <summary>The indexed bucket, which is the first part of an entry's key.</summary>
    /// <returns>Null: the bytes do not begin with a whole part.</returns>
    public static string? SourceOf(ReadOnlySpan<byte> key) =>
        SortKeyFormat.FirstOfSeveral(key) is { } part ? Encoding.UTF8.GetString(part) : null;

    public static bool IsCursor(StorageKey key) => PartsOf(key) is [_, _, _, CursorName];

    /// <summary>
    /// The version or the <see cref="IndexGeneration.Label"/> in a key; empty: no index has written the key.
    /// </summary>
    public static string LabelOf(StorageKey key) => PartsOf(key) is [_, _, var label, _] ? label : "";

    /// <summary>
    /// A restore skips these keys. A cursor would vouch for entries that the backup read at another moment, and a restored
    /// declaration builds a new generation.
    /// </summary>
    public static bool IsRebuilt(StorageKey key) => IsCursor(key) || LabelOf(key).StartsWith(IndexGeneration.LabelStart);

    private static string[] PartsOf(StorageKey key) =>
        key.Bucket.StartsWith(Prefix, StringComparison.Ordinal) ? Encoding.UTF8.GetString(key.Key).Split(' ') : [];
}
