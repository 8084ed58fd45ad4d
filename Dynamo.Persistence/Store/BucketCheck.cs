using System.Globalization;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Store;

/// <summary>Finds the quorums of a bucket's majority, and checks that the bucket can hold a journal. Thread-safe.</summary>
internal sealed class Majority(IDynamoClient client, Layout layout)
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task<RequestSettings>? _known;
    private Task<RequestSettings>? _search;
    private TimeSpan _searchedAt;

    /// <summary>Waits only if no quorums are known. A refresh runs in the background.</summary>
    public Task<RequestSettings> GetAsync(TimeSpan now)
    {
        lock (_lock)
        {
            if (_search is { IsCompletedSuccessfully: true }) _known = _search;
            if (_search is null || (_search.IsCompleted && (_known is null || now - _searchedAt > RefreshInterval)))
                (_search, _searchedAt) = (FindAsync(), now);
            var search = _search;
            return _known ?? search.ContinueInline(() => search).Unwrap();
        }
    }

    /// <summary>Call when a node refuses the quorums, because N was lowered.</summary>
    public void Forget()
    {
        lock (_lock)
        {
            if (_known is not null) (_known, _search) = (null, null);
        }
    }

    // An application cannot read a bucket's options, but the refusal of too high an R ends with N.
    private async Task<RequestSettings> FindAsync()
    {
        var probe = await client.TryGetAsync(layout.Marker, new(R: QuorumRules.MaxN)).ConfigureAwait(false);
        var n = probe.Error switch
        {
            { Field: "r", Limit: { } range } => int.Parse(range.Split(' ')[^1], CultureInfo.InvariantCulture),
            null or DynamoQuorumException { Needed: QuorumRules.MaxN } => QuorumRules.MaxN,
            var error => throw error,
        };
        var count = (n / 2) + 1;
        var majority = new RequestSettings(R: count, W: count, PR: count, PW: count, Ttl: TimeSpan.Zero);
        await CheckBucketAsync(majority).ConfigureAwait(false);
        return majority;
    }

    // The marker is stored as two siblings, which a last-write-wins bucket cannot hold.
    private async Task CheckBucketAsync(RequestSettings majority)
    {
        for (var puts = 0; ; puts++)
        {
            var marker = await client.GetAsync(layout.Marker, majority).ConfigureAwait(false);
            foreach (var value in marker.Values)
                StoredValue.Decode(layout.Marker, value, bytes => StoredValue.Open(bytes).AtEnd);
            if (marker.Values.Count >= 2) return;
            if (puts == 2)
            {
                throw new DynamoBadRequestException(
                    $"the journal needs siblings: run 'dynamo admin bucket {layout.Bucket} --conflicts siblings'");
            }
            byte[] sibling = [StoredValue.Version, (byte)marker.Values.Count];
            await client.PutAsync(layout.Marker, sibling, DynamoContext.None, majority).ConfigureAwait(false);
        }
    }
}
