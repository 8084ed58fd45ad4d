using Dynamo.Client.Indexes;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>One node's view of the cluster, and every node's own status.</summary>
internal sealed record ClusterStatus(
    ClusterInfo Cluster, MemberResponses<NodeStatus> Statuses, DatacenterInfo? Links,
    IReadOnlyList<FeedInfo>? Feeds, TimeSpan? BackupAge)
{
    private const int MaxNamed = 3;

    public IReadOnlyList<IndexInfo> Indexes { get; init; } = [];

    public IndexNotes IndexNotes { get; init; } = IndexNotes.None;

    /// <summary>Null: no follower has announced a point, or the contact does not say.</summary>
    public TimeSpan? PointAge { get; init; }

    public RingInfo Ring => Cluster.Ring;

    public IEnumerable<MemberInfo> Gone => Cluster.Members.Where(m => m.IsGone);

    /// <summary>Each warning with the nodes that have it.</summary>
    public IEnumerable<(string Text, NodeId[] By)> Warnings =>
        from status in Statuses
        from warning in status.Value?.Warnings ?? []
        group status.Key by warning into alike
        orderby alike.Key
        select (alike.Key, alike.Order().ToArray());

    /// <summary>Links, feeds and the backup's age are null if they cannot be read: a stalled disk must not fail the rest.</summary>
    public static async Task<ClusterStatus> ReadAsync(
        DynamoAdmin admin, NodeAddress contact, ClusterInfo cluster, TimeSpan timeout, CancellationToken cancellation)
    {
        var links = NodeQuestions.MaybeAsync(() => admin.DatacenterAsync(contact, timeout, cancellation));
        var feeds = NodeQuestions.MaybeAsync(() => admin.FeedsAsync(contact, timeout, cancellation));
        var indexes = admin.IndexesInAsync(cluster.Directory, timeout, cancellation);
        var backupAge = BackupAgeAsync();
        var point = cluster.Directory.State is { Level: >= FeatureLevel.V0160, Ring.To.IsNone: false }
            ? NodeQuestions.MaybeAsync(() => admin.Nodes.AskGossiperAsync<LastPoint>(contact, new LastPoint(null), timeout, cancellation))
            : Task.FromResult<LastPoint?>(null);
        var statuses = await admin.Nodes.StatusesAsync(cluster.Directory, timeout, cancellation).ConfigureAwait(false);
        return new(
            cluster, statuses, await links.ConfigureAwait(false), await feeds.ConfigureAwait(false),
            await backupAge.ConfigureAwait(false))
        {
            Indexes = await indexes.ConfigureAwait(false),
            PointAge = await point.ConfigureAwait(false) is { AgeMs: { } ageMs } ? TimeSpan.FromMilliseconds(ageMs) : null,
        };

        async Task<TimeSpan?> BackupAgeAsync()
        {
            try
            {
                return await admin.BackupAgeAsync(contact, timeout, cancellation).ConfigureAwait(false);
            }
            catch (DynamoException)
            {
                return null;
            }
        }
    }

    public NodeId[] UnseenBy(NodeId node) =>
        [.. Statuses.Where(s => s.Value?.Unreachable.Contains(node) == true).Select(s => s.Key).Order()];

    /// <summary>It answers neither this command nor some other node.</summary>
    public bool IsDown(NodeId node) => Statuses[node] is null && UnseenBy(node).Length > 0;

    public string Seen(NodeId node)
    {
        var doubters = UnseenBy(node);
        var others = doubters.Length switch
        {
            0 => "by all",
            <= MaxNamed => $"not by {string.Join(", ", doubters)}",
            _ => $"not by {doubters.Length}",
        };
        return Statuses[node] is not null ? others : doubters.Length == 0 ? "no answer" : $"no answer, {others}";
    }
}
