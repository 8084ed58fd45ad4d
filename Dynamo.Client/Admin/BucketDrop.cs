using Dynamo.Client.Bulk;
using Dynamo.Client.Paging;
using Dynamo.Client.Timing;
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

    // Null once some primary has failed to respond.
    private volatile RequestSettings? _fromAllPrimaries;

    /// <returns>The members whose hints could not be read.</returns>
    public async Task<IReadOnlyList<NodeId>> RunAsync()
    {
        var unreached = cluster.State.UnmetOwners.ToList();
        // Hints come first: a hint that is delivered meanwhile is on its owner before the listing starts.
        foreach (var member in cluster.State.Holders)
            if (cluster.Unreachable.Contains(member.Id) || !await TryDeleteUnlistedAsync(member).ConfigureAwait(false))
                unreached.Add(member.Id);
        // Enough replicas to meet every acknowledged write, whatever the bucket's own R.
        var quorum = cluster.State.OptionsOf(bucket, cluster.Defaults).Quorum;
        var overlap = Math.Min(quorum.N - quorum.W + 1, cluster.State.Ring.Serving.Nodes.Count);
        var reads = RequestSettings.Unmarked(new(R: Math.Max(quorum.R, overlap), PR: overlap));
        var all = Math.Min(quorum.N, cluster.State.Ring.Serving.Nodes.Count);
        if (unreached.Count == 0 && all > overlap) _fromAllPrimaries = reads with { R = all, PR = all };
        await Concurrently.ForEachAsync(
            KeysAsync(reads), MaxInFlight, key => _missing.TryAsync(key, DeleteAsync(key, reads)), cancellation)
            .ConfigureAwait(false);
        return _missing.Failure is { } failure ? throw failure : unreached;
    }

    private async IAsyncEnumerable<DynamoKey> KeysAsync(RequestSettings reads)
    {
        for (var token = ""; token is not null;)
        {
            var page = ReadAsync(
                reads, asked => client.ListPageAsync(bucket, default, token, settings: asked, cancellation: cancellation));
            (var keys, token) = await _missing.PassOverAsync(token, page).ConfigureAwait(false);
            foreach (var key in keys) yield return key;
        }
    }

    // After the loss of a disk, a delivered hint may be the only copy of a write, so any primary that is skipped may hide one.
    private async Task<T> ReadAsync<T>(RequestSettings enough, Func<RequestSettings, Task<T>> read) where T : class
    {
        if (_fromAllPrimaries is { } all)
        {
            var result = await DynamoResult.OfAsync(read(all)).ConfigureAwait(false);
            if (result.IsDone) return result.Value;
            if (result.Error is not DynamoOverloadedException) _fromAllPrimaries = null;
        }
        return await _retry.RunAsync(() => read(enough), _missing.IsFinal).ConfigureAwait(false);
    }

    private async Task<bool> TryDeleteUnlistedAsync(Member member)
    {
        var held = new BucketKeys(nodes, member, bucket, timeout);
        if (!cluster.State.IsLinearizable(bucket))
            return await TryEachAsync(held.HintsAsync(cancellation), DeleteHintsAsync).ConfigureAwait(false);
        // The next get would commit an abandoned proposal.
        var proposed = held.HeldAsync(HeldKeysPurpose.Drop, cancellation).Select(DynamoKey.Of).Chunk(MaxInFlight);
        return await TryEachAsync(proposed, DeleteProposedAsync).ConfigureAwait(false);
    }

    /// <returns>False: the member has stopped responding. A failed delete throws.</returns>
    private static async Task<bool> TryEachAsync<T>(IAsyncEnumerable<T> pages, Func<T, Task> delete)
    {
        var page = pages.GetAsyncEnumerator();
        await using var disposal = page.ConfigureAwait(false);
        while (true)
        {
            try
            {
                if (!await page.MoveNextAsync().ConfigureAwait(false)) return true;
            }
            catch (DynamoException)
            {
                return false;
            }
            await delete(page.Current).ConfigureAwait(false);
        }
    }

    private Task DeleteHintsAsync(HintKey[] hints) => Concurrently.ForEachAsync(hints, MaxInFlight, hint =>
    {
        var (key, context) = hint;
        var delete = DeleteAsync(DynamoKey.Of(key), new DynamoContext(context), isCounted: !_hinted.Add(key));
        return _missing.TryAsync(DynamoKey.Of(key), delete);
    }, cancellation);

    private Task DeleteProposedAsync(DynamoKey[] keys) => Concurrently.ForEachAsync(
        keys, MaxInFlight, key => _missing.TryAsync(key, DeleteAsync(key, RequestSettings.Default, onlyIfFound: true)),
        cancellation);

    private Task<bool> DeleteAsync(DynamoKey key, RequestSettings reads, bool onlyIfFound = false)
    {
        return new Conflicts(nodes.Clock, cancellation).RunAsync(ReadAndDeleteAsync);

        async Task<bool> ReadAndDeleteAsync()
        {
            var got = await ReadAsync(reads, asked => client.GetAsync(key, asked, cancellation)).ConfigureAwait(false);
            if (onlyIfFound && !got.IsFound) return false;
            var isCounted = _hinted.Contains(key.ToStorageKey());
            await DeleteAsync(key, got.Context, isCounted, RequestSettings.Removing(null, got)).ConfigureAwait(false);
            return true;
        }
    }

    private async Task DeleteAsync(DynamoKey key, DynamoContext context, bool isCounted, RequestSettings? settings = null)
    {
        await _retry.RunAsync(
            () => client.DeleteAsync(key, context, settings, cancellation),
            error => _missing.IsFinal(error) || MayDeleteLaterWrites(error)).ConfigureAwait(false);
        if (!isCounted) onDeleted?.Invoke();
    }

    // Without siblings, an unanswered delete that arrives late wins over what was written after the drop.
    private bool MayDeleteLaterWrites(DynamoException error) => error is DynamoUnavailableException { MayHaveTakenEffect: true }
        && cluster.State.OptionsOf(bucket, cluster.Defaults).Conflicts == ConflictMode.LastWriteWins;
}
