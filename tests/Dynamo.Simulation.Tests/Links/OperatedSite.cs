using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>A data centre of an <see cref="OperatedRun"/>, and the truth about its stores.</summary>
internal sealed class OperatedSite(string name, SimCluster cluster, Chaos chaos)
{
    private readonly RestartedClient _client = new(cluster, "app", resendsPuts: false);

    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(8);

    public string Name => name;

    public SimCluster Cluster => cluster;

    public Chaos Chaos => chaos;

    public DynamoAdmin Admin { get; } = cluster.Admin("operator");

    public DynamoClient Client => _client.Current;

    /// <summary>A link command has succeeded for it, or it is the first site.</summary>
    public bool HasJoined { get; set; }

    public bool IsDestroyed { get; set; }

    /// <summary>When it was started from copies.</summary>
    public TimeSpan? RolledBackAt { get; set; }

    public NodeAddress Contact => cluster.World.Random.GetItems(
        [.. cluster.Members.Where(node => node.Process.IsAlive).DefaultIfEmpty(cluster.Nodes[0])], 1)[0].Address;

    /// <summary>The links that its stores have saved.</summary>
    public LinkState Links => cluster.Members.Select(node => node.Engine!.GetMeta("links")).OfType<byte[]>()
        .Aggregate(LinkState.Empty, (all, saved) =>
        {
            var from = new ByteReader(saved);
            return all.Merge(LinkStateCodec.Read(ref from));
        });

    public bool IsLinkedTo(OperatedSite other) => Links.PeersOf(name).Contains(other.Name);

    /// <summary>The merged record of all its nodes, also of those that are down.</summary>
    public VersionSet Held(DynamoKey key) => cluster.Members.Aggregate(
        VersionSet.Empty, (all, node) => all.Merge(node.Engine!.Read(new RecordKey(key.ToStorageKey())).Versions));

    public bool HasTombstone(DynamoKey key) => Held(key).HasTombstone;

    /// <summary>Some member has a value of the key, as a record or a hint.</summary>
    public bool HasAnyValue(DynamoKey key) => (
        from node in cluster.Members
        from owner in cluster.Nodes.Select(other => (NodeId?)other.Id).Prepend(null)
        select node.Engine!.Read(new RecordKey(key.ToStorageKey(), owner)).Versions).Any(set => !set.IsDeleted);

    /// <returns>The status warnings of its nodes; null: no node has responded.</returns>
    public async Task<string?> WarningsAsync()
    {
        var statuses =
            await Task.WhenAll(cluster.Members.Select(node => Admin.TryStatusAsync(node.Address, Patience / 4)).ToArray());
        return statuses.All(status => status is null) ? null : string.Join('\n', statuses.SelectMany(s => s?.Warnings ?? []));
    }

    public override string ToString() => name;
}
