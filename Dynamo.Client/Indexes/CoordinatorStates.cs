using System.Collections.Concurrent;
using Dynamo.Client.Proxy;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Indexes;

/// <summary>The cluster states of the nodes that have served lookups in another state than the client's. Thread-safe.</summary>
internal sealed class CoordinatorStates(DynamoClient client, SiteConnection? site)
{
    private const int MaxStates = 8;

    private readonly ConcurrentDictionary<ulong, Lazy<Task<ClusterState>>> _byHash = [];

    /// <summary>The state with that hash, or a later one. Concurrent lookups share the request.</summary>
    public async Task<ClusterState> GetAsync(NodeId node, ulong hash, CancellationToken stop)
    {
        if (_byHash.Count > MaxStates) _byHash.Clear();
        var request = _byHash.GetOrAdd(hash, new Lazy<Task<ClusterState>>(() => client.LatestStateAsync(site, node, default)));
        try
        {
            return await request.Value.WaitAsync(stop).ConfigureAwait(false);
        }
        catch (DynamoException)
        {
            _byHash.TryRemove(hash, out _);
            throw;
        }
    }
}
