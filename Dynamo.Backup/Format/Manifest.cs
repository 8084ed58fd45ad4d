using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Core.Access;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;

namespace Dynamo.Backup.Format;

/// <summary>A node whose store is in the backup.</summary>
/// <param name="Store">The store's id, in hex.</param>
public sealed record ManifestNode(string Name, string Store);

/// <summary>A file with records of one partition.</summary>
/// <param name="Hash">SHA-256 of its content, and its name.</param>
/// <param name="Bytes">Of its content, before compression.</param>
/// <param name="Sources">The hashes of the replicas' copies that were merged into it; those of hints have none.</param>
public sealed record ManifestPart(int Partition, string Hash, long Records, long Bytes, IReadOnlyList<string> Sources)
{
    /// <summary>Set if the part is a delta: the partition's content once it is applied to the parts before it.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal PartContent? Result { get; init; }

    /// <summary>
    /// In the top part of a replica's <see cref="PartChain"/>: the <see cref="LiveCount"/> of the whole chain. Absent in
    /// backups of 0.10.0 and earlier.
    /// </summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal long? LiveRecords { get; init; }
}

/// <summary>The records of a partition, as one whole part would have them.</summary>
internal sealed record PartContent(string Hash, long Records, long Bytes);

/// <summary>The value of a <see cref="RegisterOption"/>.</summary>
internal sealed record SavedOption(string Bucket, string Name, long Value);

/// <summary>In the cluster's time. A backup has each write that was acknowledged before it began, and none from after its end.</summary>
internal sealed record BackupSpan(DateTimeOffset Began, DateTimeOffset Ended);

/// <summary>A backup and its points.</summary>
/// <param name="Id">Random: 32 hex digits.</param>
/// <param name="IntervalMs">The follower's time from one point to the next.</param>
internal sealed record SavedRun(string Id, long IntervalMs)
{
    /// <summary>A time that is further from the run's first or last point, towards another backup, lies in a gap.</summary>
    [JsonIgnore]
    public TimeSpan Margin => 3 * TimeSpan.FromMilliseconds(Math.Clamp(IntervalMs, 0, int.MaxValue));

    /// <summary>A run ends if it has stored no point for so long.</summary>
    [JsonIgnore]
    public TimeSpan MaxDistance => TimeSpan.FromMinutes(1) + Margin;
}

/// <summary>The place of a point in its run.</summary>
/// <param name="Number">From 1.</param>
/// <param name="Previous">The name of the manifest in the point before, or the run's id in the first.</param>
/// <param name="Changes">The records in the deltas of this point and all earlier ones.</param>
internal sealed record SavedPoint(long Number, string Previous, long Changes);

/// <summary>A declared index.</summary>
internal sealed record SavedIndex(string Bucket, string Name, string Declaration);

/// <summary>Acknowledged writes that a backup may lack.</summary>
/// <param name="Text">The doubt in words.</param>
/// <param name="Nodes">Only the writes that no other node held are in doubt. None: every record is.</param>
/// <param name="Partitions">The partitions that the doubt concerns.</param>
public sealed record ManifestDoubt(string Text, IReadOnlyList<string> Nodes, IReadOnlyList<int> Partitions);

/// <summary>A backup. It is written last: parts without a manifest are no backup.</summary>
/// <param name="Taken">When it began: every write that was acknowledged before is in it.</param>
/// <param name="Defaults">The options of buckets that have none of their own.</param>
/// <param name="Missing">Nodes that could not be read.</param>
/// <param name="MayLackWrites">The backup is incomplete: too many replicas were missing, damaged or refilling.</param>
public sealed record Manifest(
    int Form, string Cluster, DateTimeOffset Taken, int Partitions, BucketOptions Defaults, IReadOnlyDictionary<string, BucketOptions> Buckets,
    IReadOnlyList<ManifestNode> Nodes, IReadOnlyList<string> Missing, bool MayLackWrites, IReadOnlyList<ManifestPart> Parts)
{
    /// <summary>The format of a backup without items.</summary>
    public const int CurrentForm = 1;

    /// <summary>The format of a backup with items, which programs before 0.7.0 refuse.</summary>
    internal const int ItemsForm = 2;

    /// <summary>The format of a backup with deltas or doubts, which programs before 0.8.0 refuse.</summary>
    internal const int DeltasForm = 3;

    /// <summary>
    /// The format of a backup with a linearizable bucket. Programs before 0.11.0 would drop the option, and refuse it.
    /// </summary>
    internal const int LinearizableForm = 4;

    internal const int HashDigits = 16;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower) },
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private static readonly JsonSerializerOptions CompactJson = new(Json) { WriteIndented = false };

    /// <summary>The buckets that stay in chosen data centres, with their names. Empty in backups of 0.6.0 and earlier.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> BucketDatacenters { get; init; } =
        ImmutableDictionary<string, IReadOnlyList<string>>.Empty;

    /// <summary>The buckets that allow stale reads.</summary>
    public IReadOnlyList<string> AllowStale { get; init; } = [];

    /// <summary>The buckets that have a change feed, with its retention in milliseconds.</summary>
    public IReadOnlyDictionary<string, long> FeedRetentionsMs { get; init; } = ImmutableDictionary<string, long>.Empty;

    /// <summary>The options that <see cref="Buckets"/> lacks. Releases before 0.9.0 know only the two lists above.</summary>
    [JsonInclude]
    internal IReadOnlyList<SavedOption> Options
    {
        get => field ??
        [
            .. AllowStale.Select(bucket => new SavedOption(bucket, BucketOption.AllowStale.Name, 1)),
            .. FeedRetentionsMs.Select(feed => new SavedOption(feed.Key, BucketOption.Feed.Name, feed.Value)),
        ];
        init;
    }

    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<SavedIndex>? Indexes { get; init; }

    /// <summary>Not empty if the backup failed, and holds only what could be read. It is then restored only by name.</summary>
    public IReadOnlyList<ManifestDoubt> Doubts { get; init; } = [];

    /// <summary>The cluster's founding id. Absent below feature level 0.9.0.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long Founding { get; init; }

    /// <summary>The cluster reported a possible loss, so an older backup may hold writes that this one lacks.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool FollowsPossibleLoss { get; init; }

    /// <summary>With the revoked ones. Absent if the cluster has none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<Grant>? Grants { get; init; }

    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool DeniesByDefault { get; init; }

    /// <summary>The backup holds what could be read of one stopped node's store, whose deleted keys it may bring back.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsSalvage { get; init; }

    /// <summary>In a salvage: the founding id in the node's saved state. Absent if that state was unreadable, and in 0.10.0.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal long? SalvagedFounding { get; init; }

    /// <summary>The cluster's former names and linked sites, whose index entries the backup may hold. Absent if it has none.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? OtherIndexSites { get; init; }

    /// <summary>Absent below feature level 0.16.0, and in a salvage.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal BackupSpan? Span { get; init; }

    /// <summary>Absent unless a follower has made the backup, and its points count.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SavedRun? Run { get; init; }

    /// <summary>Only in the manifest of a point.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal SavedPoint? Point { get; init; }

    /// <summary>The backup has every write that was acknowledged before this time.</summary>
    internal DateTimeOffset Began => Span?.Began ?? Taken;

    internal ClusterIdentity Owner => new(Cluster, Founding);

    [JsonIgnore]
    public long Records => PartChain.Of(Parts).Sum(chain => chain.Content.Records);

    [JsonIgnore]
    public long Bytes => PartChain.Of(Parts).Sum(chain => chain.Content.Bytes);

    internal bool IsInDoubt => Doubts.Count > 0;

    /// <returns>The content, and the backup's name: its time, and the start of the content's hash.</returns>
    public (string Name, byte[] Content) Write()
    {
        // With deltas it names thousands of parts, and would be a large share of a night.
        var content = JsonSerializer.SerializeToUtf8Bytes(this, Form >= DeltasForm ? CompactJson : Json);
        // No release prunes a backup whose name has a prefix.
        return ($"{(IsSalvage ? "salvage-" : "")}{Taken.UtcDateTime:yyyyMMdd-HHmmss}-{HashOf(content)}", content);
    }

    /// <summary>Adds the buckets' data centres, and their options that <see cref="Buckets"/> lacks.</summary>
    internal Manifest WithSettingsOf(ClusterState state, LinkState links) => this with
    {
        Form = state.AllLinearizable().Any() ? LinearizableForm : Form,
        BucketDatacenters = links.SitesByBucket(),
        Options = [.. state.BucketTable.Records.Keys.SelectMany(
            bucket => RegisterOption.InForce(state, bucket),
            (bucket, set) => new SavedOption(bucket, set.Option.Name, set.Value))],
        AllowStale = [.. state.StaleBuckets()],
        FeedRetentionsMs = state.Feeds().ToDictionary(entry => entry.Bucket, entry => entry.Feed.RetentionMs),
    };

    /// <exception cref="BackupException">It is damaged, or of a newer program.</exception>
    public static Manifest Read(string name, byte[] content)
    {
        if (!name.EndsWith(HashOf(content), StringComparison.Ordinal)) throw new BackupException($"the backup {name} is damaged: manifest checksum mismatch");
        try
        {
            using (var json = JsonDocument.Parse(content))
            {
                var form = json.RootElement.GetProperty("form").GetInt32();
                if (form > LinearizableForm)
                    throw new BackupException(
                        $"the backup {name} has format {form}, newer than this program's {LinearizableForm}: use a newer program");
            }
            var backup = JsonSerializer.Deserialize<Manifest>(content, Json)!;
            if (backup.Grants?.Any(grant => grant is null) == true) throw new FormatException("a grant is null");
            if (backup.OtherIndexSites?.Any(site => site is null) == true) throw new FormatException("a site is null");
            // The id is a part of file names.
            if (backup.Run is { } run && !TargetLayout.PointFile.IsMatch(TargetLayout.PointFileOf(run, 1)))
                throw new FormatException("invalid run");
            return backup.Founding >= 0 ? backup : throw new FormatException("negative founding id");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new BackupException($"the backup {name} is damaged: invalid manifest: {e.Message.ReplaceLineEndings(" ")}", e);
        }
    }

    private static string HashOf(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content))[..HashDigits];
}
