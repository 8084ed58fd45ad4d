using Dynamo.Core.Buckets;
using Dynamo.Core.Disasters;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Tests.Requests;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>Runs Cases/store.txt.</summary>
public sealed class StoreLifecycleTests
{
    private const long Founding = 1000;
    private static readonly NodeId A = new("a"), B = new("b"), C = new("c");
    private ClusterState _cluster = ModelNode.Founded(FeatureLevel.V0120, Founding, A, B, C);
    private ClusterState _disk = ClusterState.Empty;
    private ModelNode _node = ModelNode.Boot(A, ClusterState.Empty, ModelNode.Blank);
    private bool _isVolatile;
    private bool _hasSetAside;

    public static TheoryData<string> Cases => [.. Case.Read("store.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Store(string title) => Case.Read("store.txt").Single(c => c.Title == title).Run(Arrange, Happen);

    private void Arrange(string[] words)
    {
        switch (words)
        {
            case ["memory"]: _isVolatile = true; break;
            case ["has-set-aside"]: _hasSetAside = true; break;
            case ["snapshot"]: _disk = _cluster; break;
            case ["writes", var how]: _node = _node with { FailsWrites = how == "fail" }; break;
            default: _cluster = Changed(_cluster, words); break;
        }
    }

    private static ClusterState Changed(ClusterState state, string[] words) => words switch
    {
        ["level", var level] => state with { Header = state.Header with { Level = Enum.Parse<FeatureLevel>(level) } },
        ["founders", .. var names] => ModelNode.Founded(state.Level, Founding, Nodes(names)),
        ["linked"] => state.With(LinkState.Empty.With(ModelNode.Site, Linked).With("west", Linked)),
        ["calls", var count] => ModelNode.After(state, int.Parse(count)),
        ["init"] => UndecidedStores.Name(state, A, ModelNode.Blank.Id),
        ["accepted-loss"] => PossibleLoss.Accept(PossibleLoss.Record(state, "filled")),
        ["refilled", var name] => state.With(state.Entries.WithFlag(EntryTag.StoreReplaced, name, isOn: false)),
        ["flag", var tag, .. var name] =>
            state.With(state.Entries.WithFlag(Enum.Parse<EntryTag>(tag), string.Join(' ', name), isOn: true)),
        _ => throw new FormatException(string.Join(' ', words)),
    };

    private static Datacenter Linked => new(1, LinkStatus.Active, "east", new(1, []));

    private static NodeId[] Nodes(string[] names) => Array.ConvertAll(names, name => new NodeId(name));

    private string Happen(string[] words)
    {
        if (words is ["is"]) return Listed(Traits());
        if (words is ["follows"]) return new RollCalls(_node.State).Stamp == new RollCalls(_cluster).Stamp ? "yes" : "no";
        if (words is ["says"]) return Listed(Statements());
        _node = After(_node with { Effects = [] }, words);
        return Listed(_node.Effects.Distinct().Select(effect => $"{effect}"));
    }

    private ModelNode After(ModelNode node, string[] words) => words switch
    {
        ["boot", "empty"] => Boot(ClusterState.Empty, ModelNode.Blank),
        ["boot", "snapshot"] => Boot(_disk, ModelNode.Intact),
        ["boot", "undecided"] => Boot(_disk with { Members = _disk.Members.RemoveRange(_disk.Members.Keys.Skip(3)) }, ModelNode.Blank),
        ["boot", "copy"] => Boot(_disk, ModelNode.MarkedCopy),
        ["restart"] => node.Restart(),
        ["former-life"] => node.MeetFormerLife(),
        ["gossip"] => node.Receive(B, _cluster),
        ["rounds", var count] => Enumerable.Range(0, int.Parse(count)).Aggregate(node, (last, _) => last.Round()),
        ["report"] => node.Report(),
        ["begin-call"] => node.BeginCall(),
        ["answer"] => node.AnswerCall(),
        ["refill"] => node.Refill(),
        _ => throw new FormatException(string.Join(' ', words)),
    };

    private ModelNode Boot(ClusterState saved, StoreFacts facts) =>
        ModelNode.Boot(A, saved, facts with { IsVolatile = _isVolatile, HasSetAside = _hasSetAside });

    private IEnumerable<string> Traits()
    {
        var (store, gaps) = (_node.Store, _node.Facts.Gaps);
        if (gaps.IsUndecided) yield return "undecided";
        else if (!gaps.IsEmpty) yield return "refilling";
        if (store.IsOld) yield return "old";
        else if (!store.TakesRollCalls(gaps)) yield return "silent";
    }

    // What the node's state has that the cluster's lacks.
    private IEnumerable<string> Statements()
    {
        var state = _node.SetAsideWith ?? _node.State;
        if (state.Site.All(MarkKind.Copy).Any()) yield return "Copy";
        foreach (var tag in Enum.GetValues<EntryTag>().Except([EntryTag.RollCall, EntryTag.RollAnswer]))
        {
            if (state.Entries.All(tag).Any(own => own.Entry.IsOn && own.Entry.Follows(_cluster.Entries[tag, own.Name])))
                yield return $"{tag}";
        }
    }

    private static string Listed(IEnumerable<string> items) => string.Join("; ", items.DefaultIfEmpty("nothing"));
}
