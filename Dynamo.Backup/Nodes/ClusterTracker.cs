using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>Follows the ring and the bucket options during a command, through any member if the contact fails. Thread-safe.</summary>
/// <param name="resume">The advice in an error message.</param>
internal sealed class ClusterTracker(
    NodeQuestions nodes, NodeAddress contact, ClusterDirectory first, string resume, TimeSpan timeout, CancellationToken cancellation)
{
    private readonly Lock _gate = new();
    private (NodeAddress Contact, ClusterDirectory Directory) _latest = (contact, first with { StateHash = 0 });

    /// <summary>The node that responded last.</summary>
    public NodeAddress Contact
    {
        get
        {
            lock (_gate) return _latest.Contact;
        }
    }

    /// <returns>The same object as before if nothing has changed.</returns>
    /// <exception cref="BackupException">No member responds.</exception>
    public async Task<ClusterDirectory> RefreshAsync()
    {
        (NodeAddress Contact, ClusterDirectory Directory) known;
        lock (_gate) known = _latest;
        var request = new DirectoryRequest(known.Directory.StateHash);
        foreach (var node in known.Directory.State.Present.Select(member => member.Address).Prepend(known.Contact).Distinct())
        {
            var response = await NodeQuestions.MaybeAsync(() => AskAsync(node, request));
            lock (_gate)
            {
                var directory = _latest.Directory;
                if (response is ClusterDirectory { State.Ring.Serving.IsNone: false } fresh && fresh.ClusterName == first.ClusterName)
                    directory = fresh with { State = Merge(directory.State, fresh.State) };
                else if (response is not DirectoryUnchanged) continue;
                _latest = (node, directory);
                return directory;
            }
        }
        throw new BackupException($"no node of the cluster {first.ClusterName} responds. {resume}");
    }

    /// <summary>The directory of a member that responds, with the nodes that are out of its reach now.</summary>
    /// <inheritdoc cref="RefreshAsync" path="/exception"/>
    public async Task<ClusterDirectory> CurrentAsync()
    {
        await RefreshAsync();
        return await nodes.DirectoryAsync(Contact, timeout, cancellation);
    }

    // A move that was known earlier says nothing about one that is unknown now.
    private static ClusterState Merge(ClusterState known, ClusterState fresh) => (known with
    {
        LacksMoves = fresh.LacksMoves,
        BucketTable = known.BucketTable.Map((name, bucket) => fresh.MoveOf(name) is null ? bucket with { Move = null } : bucket),
    }).Merge(fresh);

    // The state's hash covers the moves, so an unchanged directory has unchanged moves.
    private async Task<IWireMessage> AskAsync(NodeAddress node, DirectoryRequest request) =>
        await nodes.AskGossiperAsync<IWireMessage>(node, request, timeout, cancellation) is DirectoryUnchanged unchanged ? unchanged
        : await nodes.WithMovesAsync(await nodes.DirectoryAsync(node, timeout, cancellation), timeout, cancellation);
}
