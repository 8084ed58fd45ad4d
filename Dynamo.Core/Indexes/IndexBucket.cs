using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Indexes;

/// <summary>The bucket with the entries of all indexes of one site (docs/internals/formats.md).</summary>
internal static partial class IndexBucket
{
    public const string Prefix = "indexes.";
    public const string CursorName = "cursor";

    /// <summary>A register of this bucket. It has a value while the bucket is being dropped.</summary>
    public const string DropRegister = "entries-dropping";

    private const int HashBytes = 16;

    // Setting one up costs more than hashing a key.
    [ThreadStatic]
    private static IncrementalHash? t_sha;

    public static string Of(string site) =>
        Prefix + (Prefix.Length + site.Length <= StorageKey.MaxBucketBytes ? site : HashOf(Encoding.UTF8.GetBytes(site)));

    /// <summary>The bucket holds the entries of this site, or of one that is or was linked.</summary>
    public static bool Is(string bucket, ClusterState state, string site) => AllOf(state.Links, site).Contains(bucket);

    /// <summary>The entries' buckets of the named sites, and of those that are or were linked.</summary>
    public static HashSet<string> AllOf(LinkState links, params IEnumerable<string> sites) =>
        [.. links.Datacenters.Keys.Concat(sites).Select(Of)];

    /// <summary>
    /// The one rule for derived data: the key is in a known site's bucket, and has the format of an entry or a cursor. The
    /// prefix of a bucket's name says nothing, since applications may use it.
    /// </summary>
    /// <param name="buckets">See <see cref="AllOf"/>.</param>
    public static bool IsEntry(StorageKey key, IReadOnlySet<string> buckets) =>
        buckets.Contains(key.Bucket) && KeyFormat().IsMatch(Encoding.UTF8.GetString(key.Key));

    /// <summary>
    /// Fits terms and keys of any length into a key. Users choose both, so collisions must be hard to find.
    /// </summary>
    public static string HashOf(ReadOnlySpan<byte> bytes)
    {
        var sha = t_sha ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        sha.AppendData(bytes);
        sha.GetHashAndReset(hash);
        return Convert.ToHexStringLower(hash[..HashBytes]);
    }

    public static bool IsDropping(ClusterState state, string bucket) =>
        state.BucketTable[bucket].Registers[DropRegister].Value != "";

    /// <summary>
    /// A drop must not begin while the nodes without its <see cref="DropRegister"/> could serve a lookup, which reads a
    /// majority of a partition's primaries. Gossip cannot bring the register to them if they are cut off from the others.
    /// </summary>
    /// <param name="n">The N of the entries' bucket.</param>
    /// <returns>A partition in which no majority has the register; null: the drop may begin.</returns>
    public static int? UnfencedPartition(HashRing ring, int n, IReadOnlySet<NodeId> unfenced)
    {
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            var majority = QuorumGroup.MajorityOf([.. ring.Primaries(partition, n)]);
            if (QuorumGroup.Shortfall([majority], node => !unfenced.Contains(node)) is not null) return partition;
        }
        return null;
    }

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

    private static string[] PartsOf(StorageKey key) => Encoding.UTF8.GetString(key.Key).Split(' ');

    [GeneratedRegex(
        @"^[^ ]+ [^ ]+ (?:-?[0-9]+|@[0-9]+-[0-9a-f]{16}) (?:[0-9a-f]{32}|cursor|sweep)\z", RegexOptions.None,
        matchTimeoutMilliseconds: -1)]
    private static partial Regex KeyFormat();
}
