using System.Text;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>
/// Runs a second cluster with the same name, secret, nodes and addresses on other disks, and then mixes the disks of both.
/// </summary>
internal sealed class TwinCluster(SimCluster cluster)
{
    private const int KeysEach = 12;

    private readonly DisasterLedger _ledger = new(cluster.World.Tally);
    private readonly SimNode[] _nodes = [.. cluster.Members];

    /// <summary>A course for the mutation tests.</summary>
    public static IEnumerable<Violation> MixDisks(ScriptedRun run) =>
        new TwinCluster(run.Cluster).RunIncident(new Random(1), fromCopies: false, work: () => { });

    /// <summary>Ends with each node on its own volume again.</summary>
    /// <param name="fromCopies">The twin is made from copies. Otherwise it is a stranger that starts empty.</param>
    public IReadOnlyList<Violation> RunIncident(Random random, bool fromCopies, Action work)
    {
        var id = _nodes[0].ClusterId;
        var statuses = _nodes.ToDictionary(node => node, node => node.State.Members[node.Id].Status);
        var volumes = Detach();
        foreach (var node in _nodes)
        {
            node.Overrides += $"\ndynamo.cluster.founders = [{string.Join(", ", _nodes.Select(founder => founder.Id))}]\n";
            (fromCopies ? node.Disk.Copy(isMarked: true) : node.Disk.Wipe)();
            cluster.Start(node);
        }
        cluster.Init(fromCopies, acceptsAbsent: true);
        Pass(4);
        Write("twin", _nodes);
        var twinId = _nodes[0].ClusterId;
        _ledger.Demand(Rule.Progress, twinId is not null && twinId != id, "init makes no new cluster");

        var twins = Detach();
        cluster.World.HasStrayDisks = true;
        Start(_nodes, volumes);
        Pass(6);
        work();
        Write("own", _nodes);
        var strays = random.GetItems(_nodes, random.Next(1, _nodes.Length)).Distinct().ToArray();
        volumes = Detach(strays);
        Start(strays, twins);
        Pass(8);
        Write("own-later", [.. _nodes.Except(strays)]);
        Pass(12);
        foreach (var node in _nodes)
        {
            var (expected, foreign) = strays.Contains(node) ? (twinId, (string[])["own", "own-later"]) : (id, ["twin"]);
            _ledger.Demand(Rule.ClustersApart, node.ClusterId == expected, $"{node.Id} has changed its cluster");
            _ledger.Demand(Rule.ClustersApart, !node.IsGone || HasEndedAsPlanned(node, statuses[node]), $"{node.Id} was removed");
            _ledger.Demand(Rule.ClustersApart, !foreign.Any(prefix => Holds(node, prefix)), $"{node.Id} has records of the other cluster");
        }
        Detach(strays);
        Start(strays, volumes);
        Pass(8);
        return _ledger.Violations;
    }

    /// <param name="status">From before the incident.</param>
    private static bool HasEndedAsPlanned(SimNode node, MemberStatus status) => status switch
    {
        MemberStatus.Removed => true,
        MemberStatus.Leaving or MemberStatus.Left => !node.WasExpelled,
        _ => false,
    };

    private static string[] KeysOf(string prefix) => [.. Enumerable.Range(0, KeysEach).Select(i => $"{prefix} {i}")];

    private Dictionary<SimNode, Action> Detach(SimNode[]? nodes = null)
    {
        foreach (var node in (nodes ?? _nodes).Where(node => node.Process.IsAlive)) cluster.Kill(node, losesTail: false);
        return (nodes ?? _nodes).ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
    }

    private void Start(SimNode[] nodes, Dictionary<SimNode, Action> disks)
    {
        foreach (var node in nodes)
        {
            disks[node]();
            cluster.Start(node);
        }
    }

    // A minority may refuse the writes, and a refused write must not cross either.
    private void Write(string prefix, SimNode[] contacts)
    {
        var name = $"{prefix}-writer";
        var client = cluster.Client(name, resendsPuts: false, change: options => options with { Contacts = [.. contacts.Select(node => node.Address)] });
        cluster.Finish(Task.WhenAll(KeysOf(prefix).Select(key => client.TryPutAsync(key, Encoding.UTF8.GetBytes(key), DynamoContext.None))));
        cluster.World.Network.Process(cluster.NameOf(name)).Kill();
    }

    private bool Holds(SimNode node, string prefix) => KeysOf(prefix).Select(key => StorageKey.Of(key))
        .SelectMany(key => _nodes.Select(owner => new RecordKey(key, owner.Id)).Append(new RecordKey(key)))
        .Any(record => !node.Engine!.Read(record).Versions.IsEmpty);

    private void Pass(int seconds) => cluster.World.RunFor(TimeSpan.FromSeconds(seconds));
}
