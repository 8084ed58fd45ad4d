using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Membership;

namespace Dynamo.Backup;

/// <summary>Restores the grants of a backup. Whatever an administrator has set in the cluster wins.</summary>
internal sealed class GrantRestore(GrantKeeper keeper, BackupCatalog catalog, CancellationToken cancellation)
{
    /// <returns>Warnings.</returns>
    /// <exception cref="BackupException">The cluster refuses the grants, so it would serve the data to everyone.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(string name, Manifest backup, ClusterState cluster, CommandSteps steps)
    {
        // A salvage does not know its cluster's default.
        var changesDefault = !backup.IsSalvage && backup.DeniesByDefault != GrantEntries.DeniesByDefault(cluster.Entries);
        if (backup.Grants is null && !changesDefault) return [];
        List<string> warnings = backup.Grants is null ? []
            : ["the backup has grants, and knows no revocation after the last backup: review 'dynamo admin grants'"];
        var grants = backup.Grants ?? [];
        // A rebuilt cluster has lost its revocations, but later backups and points have them.
        var own = PointCatalog.Parse(name).Backup;
        foreach (var later in (await catalog.NamesWithDoubtsAsync(cancellation)).SkipWhile(other => other != own))
        {
            try
            {
                if (await catalog.ReadLastAsync(later, cancellation) is { Grants: { } newer } next && next.Cluster == backup.Cluster)
                    grants = Lowered(grants, newer);
            }
            catch (BackupException e)
            {
                warnings.Add($"later revocations may be missing: {e.Message}");
            }
        }
        var change = new GrantChange([.. grants], changesDefault ? backup.DeniesByDefault : null, IsRestore: true);
        try
        {
            var report = await keeper.ChangeAsync(_ => change);
            warnings.AddRange(report.Warnings);
            if (changesDefault && !report.DeniesByDefault)
                warnings.Add("as in the backup, a client without a grant may now use every bucket: see 'dynamo admin grants'");
        }
        catch (DynamoBadRequestException e)
        {
            throw new BackupException($"no record was restored, because the backup's grants are refused: {e.Message}", e);
        }
        steps.Done("the backup's grants");
        return warnings;
    }

    private static Grant[] Lowered(IEnumerable<Grant> grants, IEnumerable<Grant> newer)
    {
        var rights = newer.ToLookup(grant => (grant.Credential, grant.Scope, grant.Name), grant => grant.Right);
        return [.. grants.Select(grant =>
            grant with { Right = rights[(grant.Credential, grant.Scope, grant.Name)].Append(grant.Right).Min() })];
    }
}
