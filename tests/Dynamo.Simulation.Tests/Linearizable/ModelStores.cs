using Dynamo.Core.Linearizable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Versioning;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>One node's copy of the model's key, and its progress in a refill or move.</summary>
internal sealed class ModelNode(int number)
{
    public int Number => number;

    public StoreId Store { get; set; } = new((ulong)number + 1);

    public Record Record { get; set; } = Record.None;

    public VersionSet Set => Record.Versions;

    public Stage Stage { get; set; }

    public bool KnowsPlan { get; set; }

    public bool HasGap { get; set; }

    public HashSet<int> Refilled { get; } = [];

    /// <summary>The sources of its move, and whether each had a gap.</summary>
    public Dictionary<int, bool> Fetched { get; } = [];

    public bool HasReceived { get; set; }

    /// <summary>The own steps that its store has applied, and still syncs.</summary>
    public List<RoundEffect.Ask> Unsynced { get; } = [];

    /// <summary>The steps of its requests whose deadlines have passed. They hold up no comparison.</summary>
    public HashSet<RoundEffect.Ask> Overdue { get; } = new(ReferenceEqualityComparer.Instance);

    public TurnQueue<ModelRequest> Waiting { get; set; } = new();

    public void Merge(VersionSet set) => Record = Record.Merge(set);
}

/// <summary>
/// The replicas of one key. They vote by the product's rules. Refills, moves and reaping follow the rules that the rounds
/// rely on.
/// </summary>
internal sealed class ModelStores(ModelRing ring, RoundRule without)
{
    public static readonly StorageKey Key = StorageKey.Of(ModelRing.Bucket, "key"u8);

    private long _sequence;

    public ModelNode[] Nodes { get; } = [.. ring.Nodes.Select(node => new ModelNode(node))];

    /// <summary>The record that all primaries held for a grace period; null: none has.</summary>
    public VersionSet? Reapable { get; set; }

    public bool AreEqualAndDeleted => Nodes.All(node => !node.HasGap && node.Set.Equals(Nodes[0].Set))
        && !Nodes[0].Set.IsEmpty && Reaping.MayForget(Nodes[0].Set, long.MaxValue, TimeSpan.Zero);

    public Vote VoteOn(StepRequest step, ModelNode node)
    {
        var before = node.Set;
        var vote = step.Step == RoundStep.Read ? step.VoteWith(node.Set) : step.VoteAfter(Store(step, node), node.Store);
        if (without == RoundRule.ProposalsAreAdopted && step.Step == RoundStep.Promise && vote.Set is { } record)
            vote = vote with { Set = record.Committed() };
        if (without == RoundRule.ReadsClosePromises && step.Step == RoundStep.Read && !node.Set.HasProposal())
            vote = new Vote(VoteKind.Counts, node.Set.Committed());
        var isWaived = (without == RoundRule.PromisesBind && step.Step == RoundStep.Accept)
            || (without == RoundRule.BallotsAreUnique && before.Promised() == step.Set.Promised());
        if (vote.Kind == VoteKind.Outbid && isWaived)
            vote = new Vote(VoteKind.Counts, node.Set) { Writer = step.IsOwn ? Ballots.WriterOf(node.Store, 1) : default };
        return (node.HasGap && without != RoundRule.GapsAbstain) || !Admits(step.Basis, node) ? Vote.Abstention : vote;
    }

    public void LoseDisk(ModelNode node, Stage stage)
    {
        (node.Record, node.HasGap, node.Stage) = (Record.None, true, stage);
        node.Store = new(node.Store.Value + 100);
        node.Refilled.Clear();
        node.Fetched.Clear();
        node.Unsynced.Clear();
        node.Waiting = new();
    }

    /// <summary>The steps of refills, moves and reaping that a node can take now, by their names in a course.</summary>
    public IEnumerable<(string Name, Action Run)> ActionsOf(ModelNode node)
    {
        var n = node.Number;
        if (node.HasGap && ring.HoldersAt(node.Stage).Contains(n))
        {
            var sources = without == RoundRule.RefillAsksIncoming
                && node.Stage != Stage.Moved ? ring.Old : ring.HoldersAt(node.Stage);
            int[] left = [.. sources.Where(source => source != n && !node.Refilled.Contains(source))];
            foreach (var source in left.Select(number => Nodes[number]).Where(source => CanCompare(node, source)))
                yield return ($"refill@{n}<{source.Number}", () => Refill(node, source));
            if (left.Length == 0) yield return ($"close-gap@{n}", () => node.HasGap = false);
        }
        if (Reapable is not null && node.Set.Equals(Reapable)) yield return ($"reap@{n}", () => node.Record = Record.None);
        if (!ring.Changes) yield break;
        var isKnown = Nodes.All(other => other.KnowsPlan);
        var isMoved = ring.New.Except(ring.Old).All(receiver => Nodes[receiver].HasReceived);
        if (node.Stage == Stage.Old) yield return ($"hear@{n}", () => Hear(node, Stage.Planned));
        else if (node.Stage != Stage.Moved && isMoved) yield return ($"hear@{n}", () => Hear(node, Stage.Moved));
        if (node.Stage == Stage.Planned && isKnown) yield return ($"hear-all@{n}", () => node.Stage = Stage.KnownByAll);
        if (node.Stage == Stage.Moved && !ring.New.Contains(n) && !node.Set.IsEmpty)
            yield return ($"hand-off@{n}", () => HandOff(node));
        if (!isKnown || ring.Old.Contains(n) || node.Stage is Stage.Old or Stage.Moved || node.HasReceived) yield break;
        foreach (var source in ring.Old.Except(node.Fetched.Keys).Select(number => Nodes[number]))
        {
            if (IsSynced(source) && (source.Stage != Stage.Old || without == RoundRule.MoveChecksEpoch))
                yield return ($"fetch@{n}<{source.Number}", () => Fetch(node, source));
        }
        var needed = node.Fetched.ContainsValue(true) ? ring.Old.Length : (ring.Old.Length + 1) / 2;
        if (node.Fetched.Count >= needed) yield return ($"report@{n}", () => node.HasReceived = true);
    }

    private static void Refill(ModelNode node, ModelNode source)
    {
        node.Merge(source.Set);
        node.Refilled.Add(source.Number);
    }

    private static void Fetch(ModelNode node, ModelNode source)
    {
        node.Merge(source.Set);
        node.Fetched[source.Number] = source.HasGap;
    }

    private static void Hear(ModelNode node, Stage stage)
    {
        (node.Stage, node.KnowsPlan) = (stage, true);
        node.Refilled.Clear();
    }

    private bool IsSynced(ModelNode source) => source.Unsynced.TrueForAll(source.Overdue.Contains) || without == RoundRule.FillsAwaitTheQueue;

    private bool CanCompare(ModelNode node, ModelNode source) => IsSynced(source)
        && ring.HoldersAt(source.Stage).Contains(source.Number)
        && (source.Stage == Stage.Old) == (node.Stage == Stage.Old);

    private void HandOff(ModelNode node)
    {
        foreach (var owner in ring.New) Nodes[owner].Merge(node.Set);
        node.Record = Record.None;
    }

    private Applied Store(StepRequest step, ModelNode node)
    {
        var applied = new StoreStep(step).Apply(node.Record, new MintingStore(node.Store, () => ++_sequence));
        node.Record = applied.After;
        return applied;
    }

    private bool Admits(RoundBasis basis, ModelNode node)
    {
        if (without == RoundRule.LaterRingAbstains) basis = basis with { Epoch = long.MaxValue };
        var stage = without == RoundRule.FormerOwnersAbstain && node.Stage == Stage.Moved ? Stage.KnownByAll : node.Stage;
        return basis.Admits(ring.ViewOf(node.Number, stage), Key);
    }
}
