using System.Runtime.CompilerServices;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>Pages through the keys of one bucket that a single member holds.</summary>
/// <remarks>Each enumeration throws a <see cref="DynamoUnavailableException"/> if the member does not respond.</remarks>
internal sealed class BucketKeys(NodeQuestions nodes, Member member, string bucket, TimeSpan timeout)
{
    /// <summary>Asks every member for a key of the bucket, first in its hints and then in its store.</summary>
    /// <returns>Null: the bucket is empty.</returns>
    public static async Task<(NodeId Node, StorageKey Key)?> FindAnyAsync(
        NodeQuestions nodes, ClusterState state, string bucket, TimeSpan timeout, CancellationToken cancellation)
    {
        var members = state.Present.Select(
            member => (member.Id, Keys: new BucketKeys(nodes, member, bucket, timeout))).ToArray();
        foreach (var (node, keys) in members)
        {
            await foreach (var hints in keys.HintsAsync(cancellation).ConfigureAwait(false))
                if (hints is [var hint, ..]) return (node, hint.Key);
        }
        foreach (var (node, keys) in members)
        {
            await foreach (var key in keys.HeldAsync(HeldKeysPurpose.ProveEmpty, cancellation).ConfigureAwait(false))
                return (node, key);
        }
        return null;
    }

    /// <summary>The member's hints that have a value, a page at a time.</summary>
    public async IAsyncEnumerable<HintKey[]> HintsAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var held = await AskAsync<HintsHeld>(NodePaths.Hints, HintsRequest.Instance, cancellation).ConfigureAwait(false);
        foreach (var hints in held.Hints)
        {
            StorageKey? after = null;
            do
            {
                var request = new HintKeysRequest(hints.Owner, bucket, after);
                var page = await AskAsync<HintKeys>(NodePaths.Hints, request, cancellation).ConfigureAwait(false);
                yield return [.. page.Keys];
                after = page.ScannedTo;
            }
            while (after is not null);
        }
    }

    /// <inheritdoc cref="HeldKeysRequest"/>
    public async IAsyncEnumerable<StorageKey> HeldAsync(
        HeldKeysPurpose purpose, [EnumeratorCancellation] CancellationToken cancellation)
    {
        StorageKey? after = null;
        do
        {
            var request = new HeldKeysRequest(bucket, after, purpose);
            var page = await AskAsync<HeldKeys>(NodePaths.Replica, request, cancellation).ConfigureAwait(false);
            foreach (var key in page.Keys) yield return key;
            after = page.ScannedTo;
        }
        while (after is not null);
    }

    private Task<T> AskAsync<T>(string actor, IWireMessage request, CancellationToken cancellation) =>
        nodes.AskAsync<T>(member, actor, request, timeout, cancellation);
}
