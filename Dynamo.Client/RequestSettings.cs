using Dynamo.Client.Proxy;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Client;

/// <summary>Options of one request; null keeps the bucket's number, or the client's timeout.</summary>
/// <param name="N">Replicas that take part, from 1 to 16. Copies beyond the bucket's own N serve this request alone: they are not kept.</param>
/// <param name="R">Replicas that must answer a get, from 1 to N.</param>
/// <param name="W">Nodes that must store a put, from 1 to N.</param>
/// <param name="PR">Primaries that must answer a get, from 0 to N.</param>
/// <param name="PW">Primaries that must store a put, from 0 to N.</param>
/// <param name="DW">Nodes that must have a put on disk, from 0 to N.</param>
/// <param name="Timeout">More than 0, at most 1 h.</param>
/// <param name="Ttl">How long the value of a put lives, from 1 s to 100 years; <see cref="TimeSpan.Zero"/>: it does not expire. Gets and deletes ignore it.</param>
public sealed record RequestSettings(
    int? N = null, int? R = null, int? W = null, int? PR = null, int? PW = null, int? DW = null, TimeSpan? Timeout = null, TimeSpan? Ttl = null)
    : QuorumOverrides(N, R, W, PR, PW, DW)
{
    /// <summary>Keeps everything the bucket and the client set.</summary>
    public static readonly RequestSettings Default = new();

    /// <summary>The media type to store with the value of a put: up to 255 printable ASCII characters.</summary>
    public string? ContentType { get; init; }

    /// <summary>As <see cref="ContentType"/>, for a coding such as gzip that the caller has applied.</summary>
    public string? ContentEncoding { get; init; }

    /// <summary>
    /// Makes a write wait for other data centres within its timeout, or fail with <see cref="DynamoReplicationException"/>.
    /// Gets ignore it.
    /// </summary>
    public DatacenterWait WaitFor { get; init; }

    /// <summary>
    /// Whether a get or listing that misses its quorum is served from the replicas that respond, and marked as
    /// <see cref="GetResult.MayBeStale"/>. Null: as the bucket says, unless the request sets R or PR. Writes, and the reads
    /// that they make first, ignore it.
    /// </summary>
    public bool? AllowStale { get; init; }

    /// <summary>
    /// The request fails with the code not-linearizable, and writes nothing, unless its bucket is linearizable. Set it
    /// wherever your code relies on a single winner. Feeds and listings of buckets ignore it.
    /// </summary>
    public bool RequireLinearizable { get; init; }

    internal LibrarySettings Library { get; init; }

    /// <summary>Reads and writes majorities of the first site's primaries, which the coordinator counts.</summary>
    internal static RequestSettings Majority { get; } =
        new(Ttl: TimeSpan.Zero) { IsMajority = true, AllowStale = false, Library = new() { StaysInFirstSite = true } };

    /// <summary>For a value that never expires, in a bucket whose name may mean another one in a failover site.</summary>
    internal static RequestSettings Permanent { get; } = new(Ttl: TimeSpan.Zero) { Library = new() { StaysInFirstSite = true } };

    internal StaleReads Stale => AllowStale switch
    {
        true => StaleReads.Allowed,
        null when R is null && PR is null => StaleReads.AsBucket,
        _ => StaleReads.Never,
    };

    /// <summary>The settings of the requests of an operation that has its turn.</summary>
    internal RequestSettings InTurn(BlockedCallers? waiters) => this with { Library = Library with { Waiters = waiters } };

    /// <inheritdoc cref="LibrarySettings.Party"/>
    internal RequestSettings For(object? party) => this with { Library = Library with { Party = party } };

    /// <inheritdoc cref="LibrarySettings.OwnsValue"/>
    internal RequestSettings Owning(bool ownsValue) => this with { Library = Library with { OwnsValue = ownsValue } };

    /// <inheritdoc cref="LibrarySettings.OnResent"/>
    internal RequestSettings Notifying(Action onResent) => this with { Library = Library with { OnResent = onResent } };

    /// <inheritdoc cref="LibrarySettings.IsBulk"/>
    internal RequestSettings AsBulk() => this with { Library = Library with { IsBulk = true } };

    /// <summary>The settings of a delete whose caller has named no context, and which has read the key itself.</summary>
    internal static RequestSettings? Removing(RequestSettings? settings, GetResult read)
    {
        if (read.Data.Count == 0) return settings;
        settings ??= Default;
        return settings with { Library = settings.Library with { RemovesData = true } };
    }

    /// <summary>The settings of a read on which a write depends.</summary>
    internal static RequestSettings Fresh(RequestSettings? settings) => (settings ?? Default) with { AllowStale = false };

    /// <summary>The settings of a read whose result cannot say that it may be stale, so that only its caller may allow that.</summary>
    internal static RequestSettings Unmarked(RequestSettings? settings) => settings is { AllowStale: true } ? settings : Fresh(settings);
}
