using System.ComponentModel;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Admin;

/// <summary>Members of the first release. As extensions they stay out of the results' JSON and text.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AdminCompatibility
{
    extension(PlanReport report)
    {
        /// <summary>The plan to commit. New code commits the report itself.</summary>
        public RingPlan Plan => report.Plan;

        /// <summary>The same as <see cref="PlanReport.MinBytes"/>.</summary>
        public long LeastBytes => report.MinBytes;
    }

    extension(NodeStatus status)
    {
        /// <summary><see cref="NodeStatus.Uptime"/> in milliseconds.</summary>
        public long UptimeMs => (long)status.Uptime.TotalMilliseconds;

        /// <summary><see cref="NodeStatus.ForegroundP99"/> in milliseconds.</summary>
        public double ForegroundP99Ms => status.ForegroundP99.TotalMilliseconds;
    }

    extension(PartitionTransfer transfer)
    {
        /// <summary><see cref="PartitionTransfer.Elapsed"/> in milliseconds.</summary>
        public long ElapsedMs => (long)transfer.Elapsed.TotalMilliseconds;

        /// <summary><see cref="PartitionTransfer.Remaining"/> in milliseconds; -1: unknown.</summary>
        public long RemainingMs => (long)(transfer.Remaining?.TotalMilliseconds ?? -1);
    }

    /// <summary>Gets a node's raw cluster state. New code uses <see cref="DynamoAdmin.ClusterAsync"/>.</summary>
    public static Task<Protocol.ClusterDirectory> DirectoryAsync(
        this DynamoAdmin admin, NodeAddress node, TimeSpan timeout, CancellationToken cancellation = default) =>
        admin.DirectoryAsync(node, timeout, cancellation);

    /// <summary>Stages a ring change of any kind, and returns the number of staged changes.</summary>
    public static Task<int> StageAsync(
        this DynamoAdmin admin, NodeAddress contact, NodeId node, ChangeKind kind, NodeId? by, TimeSpan timeout,
        CancellationToken cancellation = default) => admin.StageAsync(contact, node, kind, by, timeout, cancellation);

    /// <inheritdoc cref="DynamoAdmin.CommitAsync"/>
    public static Task<bool> CommitAsync(
        this DynamoAdmin admin, NodeAddress contact, RingPlan plan, TimeSpan timeout,
        CancellationToken cancellation = default) => admin.CommitPlanAsync(contact, plan, timeout, cancellation);

    /// <inheritdoc cref="DynamoAdmin.SubmitAsync"/>
    public static Task SubmitAsync(
        this DynamoAdmin admin, NodeAddress contact, RingPlan plan, TimeSpan timeout,
        CancellationToken cancellation = default) => admin.SubmitPlanAsync(contact, plan, timeout, cancellation);

    /// <inheritdoc cref="DynamoAdmin.HintsAsync"/>
    public static Task<IReadOnlyList<HintCount>> HintsAsync(
        this DynamoAdmin admin, Member node, TimeSpan timeout, CancellationToken cancellation = default) =>
        admin.HintsAsync(MemberInfo.Of(node), timeout, cancellation);
}
