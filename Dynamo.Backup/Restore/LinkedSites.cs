using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Backup.Restore;

/// <summary>What a restore or an undo must observe in a data centre with links.</summary>
internal sealed class LinkedSites(DynamoAdmin admin, NodeAddress contact, TimeSpan timeout, CancellationToken cancellation)
{
    public async Task CheckDatacenterAsync(IEnumerable<string> buckets)
    {
        var here = await admin.DatacenterAsync(contact, timeout, cancellation);
        foreach (var bucket in buckets.Order(StringComparer.Ordinal))
        {
            if (here.Buckets.GetValueOrDefault(bucket) is not { } sites || sites.Contains(here.Name)) continue;
            throw new BackupException($"nothing was restored: bucket {bucket} stays in {string.Join(", ", sites)}, and this is "
                + $"{here.Name}. Restore there, or choose another bucket with --bucket");
        }
        // Keys that have not arrived yet would look deleted.
        if (here.IsSeeding || buckets.Any(here.Site.RefusesReadsOf))
            throw new BackupException($"nothing was restored: {here.Site.WhySeeding ?? $"{here.Name} is still being seeded"}");
    }

    // Restored records are in no journal, so only a comparison brings them to linked data centres.
    public async Task HoldRecoveryPointsAsync(string resume)
    {
        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        foreach (var node in Contacts.InOrder(cluster).Prepend(contact).Distinct())
            if (await admin.TryDemandProofAsync(node, peer: "", cancellation)) return;
        throw new BackupException(
            $"the keys are restored, but no node has confirmed that linked data centres will get them. {resume}");
    }
}
