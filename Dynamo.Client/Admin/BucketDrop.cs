using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>
/// Deletes a bucket key by key. Tombstones are reaped only once every replica has them, so a replica that is down now
/// brings nothing back.
/// </summary>
internal sealed class BucketDrop(
    NodeQuestions nodes, ClusterDirectory cluster, IDynamoClient client, string bucket, TimeSpan timeout,
    Action? onDeleted, CancellationToken cancellation)
{
    private const int MaxInFlight = 128;
    private const int MaxAttempts = 4;
    private readonly Retry _retry = new(nodes.Clock, cancellation) { MaxAttempts = MaxAttempts };
    private readonly HashSet<StorageKey> _hinted = [];
    private readonly MissingPartitions _missing = new(() => cluster.State.Ring.Serving);

    /// <returns>The members whose hints could not be read.</returns>
    public async Task<IReadOnlyList<NodeId>> RunAsync()
    {
        var unreached = cluster.State.UnmetOwners.ToList();
        // Hints come first: a hint that is delivered meanwhile is on its owner before the listing starts.
        foreach (var member in cluster.State.Holders)
            if (cluster.Unreachable.Contains(member.Id) || !await TryDeleteHintsAsync(member).ConfigureAwait(false))
                unreached.Add(member.Id);
        // Enough replicas to meet every acknowledged write, whatever the bucket's own R.
        var quorum = cluster.State.OptionsOf(bucket, cluster.Defaults).Quorum;
        var overlap = Math.Min(quorum.N - quorum.W + 1, cluster.State.Ring.Serving.Nodes.Count);
        var reads = RequestSettings.Unmarked(new(R: Math.Max(quorum.R, overlap), PR: overlap));
        await Concurrently.ForEachAsync(
            KeysAsync(reads), MaxInFlight, key => _missing.TryAsync(key, DeleteAsync(key, reads)), cancellation)
            .ConfigureAwait(false);
        return _missing.Failure is { } failure ? throw failure : unreached;
    }

    private async IAsyncEnumerable<DynamoKey> KeysAsync(RequestSettings reads)
    {
        for (var token = ""; token is not null;)
        {
            var page = _retry.RunAsync(
                () => client.ListPageAsync(bucket, default, token, settings: reads, cancellation: cancellation),
                _missing.IsFinal);
            (var keys, token) = await _missing.PassOverAsync(token, page).ConfigureAwait(false);
            foreach (var key in keys) yield return key;
        }
    }

    private async Task<bool> TryDeleteHintsAsync(Member member)
    {
        if (await AskAsync<HintsHeld>(HintsRequest.Instance).ConfigureAwait(false) is not { } held) return false;
        foreach (var hints in held.Hints)
        {
            StorageKey? after = null;
            do
            {
                var page = await AskAsync<HintKeys>(new HintKeysRequest(hints.Owner, bucket, after)).ConfigureAwait(false);
                if (page is null) return false;
                await Concurrently.ForEachAsync(page.Keys, MaxInFlight, hint =>
                {
                    var (key, context) = hint;
                    var delete = DeleteAsync(DynamoKey.Of(key), new DynamoContext(context), isCounted: !_hinted.Add(key));
                    return _missing.TryAsync(DynamoKey.Of(key), delete);
                }, cancellation).ConfigureAwait(false);
                after = page.ScannedTo;
            }
            while (after is not null);
        }
        return true;

        Task<T?> AskAsync<T>(IWireMessage request)
            where T : class =>
            NodeQuestions.MaybeAsync(() => nodes.AskAsync<T>(member, NodePaths.Hints, request, timeout, cancellation));
    }

    private async Task DeleteAsync(DynamoKey key, RequestSettings reads)
    {
        var got = await _retry.RunAsync(() => client.GetAsync(key, reads, cancellation), _missing.IsFinal)
            .ConfigureAwait(false);
        await DeleteAsync(key, got.Context, isCounted: _hinted.Contains(key.ToStorageKey())).ConfigureAwait(false);
    }

    private async Task DeleteAsync(DynamoKey key, DynamoContext context, bool isCounted)
    {
        await _retry.RunAsync(
            () => client.DeleteAsync(key, context, cancellation: cancellation),
            error => _missing.IsFinal(error) || MayDeleteLaterWrites(error)).ConfigureAwait(false);
        if (!isCounted) onDeleted?.Invoke();
    }

    // Without siblings, an unanswered delete that arrives late wins over what was written after the drop.
    private bool MayDeleteLaterWrites(DynamoException error) => error is DynamoUnavailableException { MayHaveTakenEffect: true }
        && cluster.State.OptionsOf(bucket, cluster.Defaults).Conflicts == ConflictMode.LastWriteWins;
}
