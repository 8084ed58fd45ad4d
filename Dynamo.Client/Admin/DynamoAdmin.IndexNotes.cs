using Dynamo.Client.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>Runs <see cref="IndexNotes.ReadAsync"/> with a client of its own, which shares this one's connections.</summary>
    internal async Task<IndexNotes> IndexNotesAsync(
        NodeAddress contact, ClusterDirectory here, string? bucket, TimeSpan limit, CancellationToken cancellation)
    {
        if (!IndexNotes.IndexesIn(here, bucket).Any()) return IndexNotes.None;
        var client = DynamoClient.In(_system, new DynamoClientOptions { Contacts = [contact] });
        await using (client.ConfigureAwait(false))
            return await IndexNotes.ReadAsync(client, here, bucket, limit, cancellation).ConfigureAwait(false);
    }
}
