using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>The time since the cluster's last complete backup began, whatever its target.</summary>
    /// <param name="contact">The node to ask.</param>
    /// <param name="timeout">How long to wait for each response.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>Null: the cluster knows of no backup.</returns>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<TimeSpan?> BackupAgeAsync(NodeAddress contact, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var state = (await _nodes.DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false)).State;
        if (state.Ring.To.IsNone) return null;
        var last = await _nodes.AskGossiperAsync<LastBackup>(contact, new LastBackup(AgeMs: null), timeout, cancellation)
            .ConfigureAwait(false);
        return last.AgeMs is { } ageMs ? TimeSpan.FromMilliseconds(ageMs) : null;
    }
}
