using Dynamo.Backup.Format;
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
        if (backup.Grants is null && backup.DeniesByDefault == GrantEntries.DeniesByDefault(cluster.Entries)) return [];
        List<string> warnings = backup.Grants is null ? []
            : ["the backup has grants, and knows no revocation after the last backup: review 'dynamo admin grants'"];
        var grants = backup.Grants ?? [];
        // A rebuilt cluster has lost its revocations, but later backups have them.
        foreach (var later in (await catalog.NamesWithDoubtsAsync(cancellation)).SkipWhile(other => other != name).Skip(1))
        {
            try
            {
                if (await catalog.ReadAsync(later, cancellation) is { Grants: { } newer } next
                    && next.Cluster == backup.Cluster)
                    grants = Lowered(grants, newer);
            }
            catch (BackupException e)
            {
                warnings.Add($"later revocations may be missing: {e.Message}");
            }
        }
        var change = new GrantChange([.. grants], backup.DeniesByDefault, IsRestore: true);
        try
        {
            warnings.AddRange((await keeper.ChangeAsync(_ => change)).Warnings);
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
