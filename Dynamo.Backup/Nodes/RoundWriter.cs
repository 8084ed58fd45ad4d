using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Timing;
using Dynamo.Core.Backup;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Restores the records of linearizable buckets, each by a round at its key's coordinator. Thread-safe.</summary>
/// <param name="resume">The advice in an error message.</param>
internal sealed class RoundWriter(
    NodeQuestions nodes, ClusterTracker tracker, string resume, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>For each of the restore's concurrent batches.</summary>
    public const int MaxInFlight = 16;

    private const int MaxAttempts = 8;

    /// <returns>False: the key has a write that the record has not seen, and keeps it.</returns>
    /// <exception cref="BackupException">The key's primaries did not respond.</exception>
    public async Task<bool> AdoptAsync(ClusterDirectory cluster, BackupItem record)
    {
        var attempts = 0;
        try
        {
            return await new Retry(nodes.Clock, cancellation) { MaxAttempts = MaxAttempts }.RunAsync(async () =>
                await AskAsync(attempts == 0 ? cluster : await tracker.RefreshAsync(), record, attempts++));
        }
        catch (DynamoException e)
        {
            throw new BackupException($"the key {record.Key} was not restored: {e.Message}. {resume}", e);
        }
    }

    private async Task<bool> AskAsync(ClusterDirectory cluster, BackupItem record, int attempt)
    {
        var state = cluster.State;
        var view = new ClusterView(cluster.Node, state, [.. cluster.Unreachable]);
        var electorate = new Electorate(state, record.Key, state.ReplicasOf(record.Key, cluster.Defaults));
        // Any node relays the request, so each attempt asks another one.
        var candidates = electorate.Route(view).Where(state.Members.ContainsKey).Append(cluster.Node).ToArray();
        var member = state.Members[candidates[attempt % candidates.Length]];
        // The node's own failure says more than a timeout, so it must come first.
        var timeoutMs = (int)(timeout.TotalMilliseconds * 0.8);
        var request = new AdoptRequest(Id: 1, record.Key, record.Set, timeoutMs);
        var replies = await nodes.AskAsync<ClientReplies>(member, NodePaths.Coordinator, request, timeout, cancellation);
        return replies.Replies[0] switch
        {
            RequestFailed { Kind: FailureKind.ConditionFailed } => false,
            RequestFailed { Kind: FailureKind.BadRequest } refused => throw new DynamoBadRequestException(refused.Reason),
            RequestFailed failed => throw new DynamoUnavailableException(failed.Reason),
            _ => true,
        };
    }
}
