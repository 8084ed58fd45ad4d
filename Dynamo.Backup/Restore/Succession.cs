using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Commands;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>
/// Ends a whole restore by making the cluster the successor of the one that was backed up: its disks then give no ring and
/// no members, and its backups are the cluster's own.
/// </summary>
/// <remarks>The directory is the contact's, from before the records were written.</remarks>
internal sealed class Succession(
    DynamoAdmin admin, ClusterDirectory cluster, Manifest backup, TimeSpan timeout, CancellationToken cancellation)
{
    private const string PendingWarning =
        "the recovery of the ring may be pending, because partitions move or a member is down. It will drop any staged "
        + "changes. Start no disk of the lost cluster while 'dynamo admin status' reports it";

    /// <param name="merges">A merge of the cluster's own backup is no recovery.</param>
    /// <returns>Warnings for the operator.</returns>
    public async Task<List<string>> RunAsync(bool merges)
    {
        List<string> warnings = [];
        if (backup.IsSalvage || backup.Cluster != cluster.ClusterName) return warnings;
        var own = Lineage.Of(cluster.ClusterName, cluster.State);
        long[] foreign = [.. backup.Lineage.Foundings.Except(own.Foundings).OrderDescending().Take(AdoptFoundings.MaxIds)];
        var recovers = !merges || !own.Owns(backup.Lineage);
        // The adoption comes second: it would make the next merge skip the recovery.
        if (recovers && !await TryRecoverAsync(warnings))
        {
            warnings.Add("the keys are restored, but no node has recorded the recovery: run the restore again with --merge, "
                + "and start no disk of the lost cluster before that");
        }
        else if (foreign.Length > 0 && !await TryAdoptAsync(foreign))
        {
            warnings.Add("the keys are restored, but no node has recorded their source, so pruning will skip its backups");
        }
        return warnings;
    }

    private async Task<bool> TryRecoverAsync(List<string> warnings)
    {
        var request = new RecoverRing(backup.Lineage.Foundings.Append(backup.RecoveryEpoch).Max() + 1);
        if (await TellAnyAsync<Acknowledged>(request, SavedChange.OfRecovery) is not { } before) return false;
        var state = before.State;
        if (!state.Ring.IsSettled || state.RingMembers.Any(node => before.Unreachable.Contains(node) || state.IsUnmetOwner(node)))
            warnings.Add(PendingWarning);
        else if (state.Staged.Any() || Splitting.IsStaged(state))
            warnings.Add("the recovery drops the staged changes of the ring: stage them again once status no longer shows them");
        return true;
    }

    private async Task<bool> TryAdoptAsync(long[] foundings) =>
        await TellAnyAsync<AdoptFoundings>(new AdoptFoundings([.. foundings]), _ => SavedChange.OfAdoption(foundings)) is not null;

    /// <returns>The directory of the node that took the request, from just before it; null: no node has saved the change.</returns>
    private async Task<ClusterDirectory?> TellAnyAsync<T>(IWireMessage request, Func<ClusterState, SavedChange> changeOf)
    {
        foreach (var node in Contacts.InOrder(cluster))
        {
            try
            {
                var before = await admin.DirectoryAsync(node, timeout, cancellation);
                await admin.Nodes.AskGossiperAsync<T>(node, request, timeout, cancellation);
                await admin.UntilSavedAsync(before, changeOf(before.State), timeout, cancellation);
                return before;
            }
            catch (DynamoException)
            {
                // The next node may be up.
            }
        }
        return null;
    }
}
