using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Admin;

/// <summary>
/// Sets or clears a register that stops lookups, at every member that the caller can reach. Gossip would not do: the contact
/// may be cut off from the nodes that serve the lookups.
/// </summary>
internal sealed class FencePatcher(NodeQuestions nodes, TimeSpan timeout, CancellationToken cancellation)
{
    /// <returns>The members that have not confirmed the patch.</returns>
    /// <exception cref="DynamoException">The contact has not taken the patch.</exception>
    public async Task<IReadOnlySet<NodeId>> RunAsync(NodeAddress contact, BucketPatch fence)
    {
        var changed = await PatchAsync(contact, fence).ConfigureAwait(false);
        var unreached = changed.Unreached.ToHashSet();
        NodeId[] present = [.. changed.State.Present.Select(member => member.Id).Where(unreached.Contains)];
        if (present.Length == 0) return unreached;

        var here = changed.Directory;
        var statuses = await nodes.StatusesAsync(here, timeout, cancellation, present).ConfigureAwait(false);
        foreach (var status in statuses.Received)
        {
            if (!unreached.Contains(status.Node)) continue;
            var other = await DynamoResult.OfAsync(PatchAsync(here.State.Members[status.Node].Address, fence)).ConfigureAwait(false);
            if (!other.IsDone) continue;
            unreached.ExceptWith(other.Value.State.Present.Select(member => member.Id).Except(other.Value.Unreached));
        }
        return unreached;
    }

    private Task<ChangedBucket> PatchAsync(NodeAddress node, BucketPatch fence) =>
        new BucketPatcher(nodes, node, timeout, cancellation).RunAsync(fence, change: null);
}
