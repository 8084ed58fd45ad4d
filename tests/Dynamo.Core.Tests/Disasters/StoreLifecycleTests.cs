using Dynamo.Core.Buckets;
using Dynamo.Core.Disasters;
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
            case ["has-records"]: _node = _node with { Facts = _node.Facts with { HasRecords = true } }; break;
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
        ["restore"] => state.With(new RollCalls(state).BeginRestore(Founding + 1, ModelNode.NowMs)),
        ["copies"] => state.With(new RollCalls(state).BeginRecovery(Founding, ModelNode.NowMs)),
        ["recover"] => RingRecovery.Advance(
            RingRecovery.Enrol(state, state.RingMembers, ModelNode.NowMs), state.RingMembers.First(), _ => true),
        ["founding", var id] => state with { Header = state.Header with { FoundingId = long.Parse(id) } },
        ["plan-join", var name] =>
            Planned(Staging.Stage(state.With(ModelNode.MemberOf(new(name))), new(name), ChangeKind.Join, null)),
        ["epoch", var epoch] => state.With(state.Ring.At(long.Parse(epoch))),
        ["enrol", var name] => RingRecovery.Enrol(state, [new(name)], ModelNode.NowMs),
        ["accepted-loss"] => PossibleLoss.Accept(PossibleLoss.Record(state, "filled")),
        ["refilled", var name] => state.With(state.Entries.WithFlag(EntryTag.StoreReplaced, name, isOn: false)),
        ["flag", var tag, .. var name] =>
            state.With(state.Entries.WithFlag(Enum.Parse<EntryTag>(tag), string.Join(' ', name), isOn: true)),
        _ => throw new FormatException(string.Join(' ', words)),
    };

    private static ClusterState Planned(ClusterState staged) =>
        RingPlan.Of(staged, BucketOptions.Default, _ => true).Commit(staged, B, _ => true);

    private static Datacenter Linked => new(1, LinkStatus.Active, "east", new(1, []));

    private static NodeId[] Nodes(string[] names) => Array.ConvertAll(names, name => new NodeId(name));

    private string Happen(string[] words)
    {
        if (words is ["is"]) return Listed(Traits());
        if (words is ["asks"])
            return Listed(_node.Recovery.Awaited(_node.State, _ => false).Select(member => $"{member.Id}"));
        if (words is ["avoids"])
            return Listed(_node.Histories.RefusedMembers(_node.State).Select(member => $"{member.Id}"));
        if (words is ["shows"]) return _node.Own.History is null ? "nothing" : "a history";
        if (words is ["follows"]) return new RollCalls(_node.State).Stamp == new RollCalls(_cluster).Stamp ? "yes" : "no";
        if (words is ["says"]) return Listed(Statements());
        _node = After(_node with { Effects = [] }, words);
        return Listed(_node.Effects.Distinct().Select(effect => $"{effect}"));
    }

    private ModelNode After(ModelNode node, string[] words) => words switch
    {
        ["boot", "empty"] => Boot(ClusterState.Empty, ModelNode.Blank),
        ["boot", "snapshot"] => Boot(_disk, ModelNode.Intact),
        ["boot", "undecided"] => Boot(_disk with { Members = _disk.Members.RemoveRange(_disk.Members.Keys.Skip(2)) }, ModelNode.Blank),
        ["boot", "copy"] => Boot(_disk, ModelNode.MarkedCopy),
        ["restart"] => node.Restart(),
        ["found", .. var names] => node.Found(FoundedAlone(Nodes(names))),
        ["meet", var name] => node.Change(node.State.With(ModelNode.MemberOf(new(name)))),
        ["former-life"] => node.MeetFormerLife(),
        ["gossip"] => node.Receive(B, _cluster),
        ["gossip", var name] => node.Receive(new(name), _cluster),
        ["snapshot-gossip", var name] => node.Receive(new(name), _disk),
        ["empty-gossip", var name] => node.Receive(new(name), ClusterState.Empty),
        ["syn", var name] => Syn(node, name, _cluster, History.Of(_cluster, new(name))),
        ["snapshot-syn", var name] => Syn(node, name, _disk, History.Of(_disk, new(name))),
        ["empty-syn", var name] => Syn(node, name, ClusterState.Empty, history: null),
        ["rounds", var count] => Enumerable.Range(0, int.Parse(count)).Aggregate(node, (last, _) => last.Round()),
        ["report"] => node.Report(),
        ["begin-call"] => node.BeginCall(),
        ["answer"] => node.AnswerCall(),
        ["refill"] => node.Refill(),
        _ => throw new FormatException(string.Join(' ', words)),
    };

    private static ModelNode Syn(ModelNode node, string peer, ClusterState state, History? history) =>
        node.HearSyn(new(peer), state, [History.ToSetting(history)]);

    private ModelNode Boot(ClusterState saved, StoreFacts facts) =>
        ModelNode.Boot(A, saved, facts with { IsVolatile = _isVolatile, HasSetAside = _hasSetAside });

    private ClusterState FoundedAlone(NodeId[] founders)
    {
        var founded = ModelNode.Founded(_cluster.Level, Founding + 1, founders);
        return founded with { Members = founded.Members.RemoveRange(founders.Except([A])) };
    }

    private IEnumerable<string> Traits()
    {
        var (store, gaps) = (_node.Store, _node.Facts.Gaps);
        if (gaps.IsUndecided) yield return "undecided";
        else if (!gaps.IsEmpty) yield return "refilling";
        if (store.IsEmpty(gaps)) yield return "empty";
        if (store.IsFreshCopy) yield return "fresh copy";
        if (!_node.Histories.Foreign.IsEmpty) yield return $"refusing {string.Join(' ', _node.Histories.Foreign)}";
        if (!_node.Serves) yield return "outvoted";
        if (store.IsOld) yield return "old";
        else if (!store.TakesRollCalls(gaps)) yield return "silent";
    }

    // What the node's state has that the cluster's lacks.
    private IEnumerable<string> Statements()
    {
        var state = _node.SetAsideWith ?? _node.State;
        if (state.Site.All(MarkKind.Copy).Any()) yield return "Copy";
        if (new RollCalls(state).Stamp.Founding == ModelNode.NowMs
            && new RollCalls(state).Stamp != new RollCalls(_cluster).Stamp)
            yield return "first call";
        foreach (var tag in Enum.GetValues<EntryTag>().Except([EntryTag.RollCall, EntryTag.RollAnswer]))
        {
            if (state.Entries.All(tag).Any(own => own.Entry.IsOn && own.Entry.Follows(_cluster.Entries[tag, own.Name])))
                yield return $"{tag}";
        }
    }

    private static string Listed(IEnumerable<string> items) => string.Join("; ", items.DefaultIfEmpty("nothing"));
}
