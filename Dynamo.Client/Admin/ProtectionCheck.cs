using Dynamo.Client.Timing;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>
/// Judges a command that a bucket's protection may forbid by the merged state of the members, since a contact that is cut
/// off or gone misses changes.
/// </summary>
internal sealed class ProtectionCheck(NodeQuestions nodes, TimeSpan timeout, CancellationToken cancellation)
{
    /// <summary>Checks a drop of the buckets, or a restore into them.</summary>
    /// <exception cref="DynamoBadRequestException">A bucket is protected.</exception>
    /// <exception cref="DynamoUnavailableException">Fewer than half of the members responded.</exception>
    public async Task RequireUnprotectedAsync(ClusterDirectory contact, string[] buckets)
    {
        if (buckets.Length == 0) return;
        var (merged, heard) = await MergeAsync(contact).ConfigureAwait(false);
        if (Protection.WhyNot(merged, buckets) is { } refusal) throw new DynamoBadRequestException(refusal);
        if (Protection.WhyUnknown(merged, heard) is { } doubt) throw new DynamoUnavailableException(doubt);
    }

    /// <summary>Checks a patch. Any new TTL but "never" needs half of the members, because the others may know a longer one.</summary>
    /// <inheritdoc cref="RequireUnprotectedAsync" path="/exception"/>
    public async Task RequireAllowedAsync(ClusterDirectory contact, BucketPatch patch)
    {
        if (!Protection.SetsTtl(patch)) return;
        var (merged, heard) = await MergeAsync(contact).ConfigureAwait(false);
        var known = merged.OptionsOf(patch.Bucket, contact.Defaults);
        if (patch.Over(known).TtlMs == known.TtlMs) return;
        if (Protection.WhyNot(merged, patch, contact.Defaults) is { } refusal) throw new DynamoBadRequestException(refusal);
        if (Protection.WhyUnknown(merged, heard) is { } doubt) throw new DynamoUnavailableException(doubt);
    }

    /// <summary>
    /// Every member gets the whole timeout. The wait ends early once half have responded, and only those are missing that
    /// the contact believes down.
    /// </summary>
    private async Task<(ClusterState Merged, HashSet<NodeId> Heard)> MergeAsync(ClusterDirectory contact)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var merged = contact.State;
        HashSet<NodeId> asked = [contact.Node];
        HashSet<NodeId> heard = Completeness.IsFormed(merged) ? [contact.Node] : [];
        var pending = new OrderedDictionary<NodeId, Task<ClusterState?>>();
        while (true)
        {
            // A response may name members that the contact does not know.
            foreach (var member in merged.Present.Where(member => asked.Add(member.Id)))
                pending.Add(member.Id, StateOfAsync(member, stop.Token));
            var awaitsOnlyDown = pending.Keys.All(contact.Unreachable.Contains);
            if (pending.Count == 0 || (awaitsOnlyDown && Protection.WhyUnknown(merged, heard) is null)) break;

            var ended = await Task.WhenAny(pending.Values).ConfigureAwait(false);
            var node = pending.First(request => request.Value == ended).Key;
            pending.Remove(node);
            var state = await ended.ConfigureAwait(false);
            // A node that has started empty knows nothing of what it once saved.
            if (state is null || !Completeness.IsFormed(state)) continue;
            merged = merged.Merge(state);
            heard.Add(node);
        }
        stop.CancelInline();
        return (merged, heard);
    }

    private Task<ClusterState?> StateOfAsync(Member member, CancellationToken stop) => NodeQuestions.MaybeAsync(
        () => nodes.StateOfAsync(member, DirectoryRequest.Whole, readsLinks: false, timeout, stop));
}
