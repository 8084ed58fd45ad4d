using System.Collections.Immutable;
using Dynamo.Core.Access;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Identity;

/// <summary>The outcome of an <see cref="Init"/> on one node.</summary>
internal abstract record InitStep
{
    /// <summary>The node must sync this state before it tells anybody.</summary>
    public sealed record Found(ClusterState State) : InitStep;

    /// <summary>Only one node may found the cluster, which settles races.</summary>
    public sealed record Redirect(NodeAddress Leader) : InitStep;

    /// <param name="MayPass">The obstacle may end by itself, as when a node is still starting.</param>
    public sealed record Refuse(string Reason, bool MayPass = false) : InitStep;
}

/// <summary>`dynamo admin init`, which alone gives a cluster an id (docs/decisions/identity.md).</summary>
/// <param name="Others">The nodes that have responded to this very call.</param>
/// <param name="Seeds">The seeds that must be among them.</param>
internal sealed record Init(Candidate Self, ImmutableArray<Candidate> Others, ImmutableArray<NodeAddress> Seeds, long NowMs)
{
    private IEnumerable<Candidate> Waiting => Others.Where(other => other.Id is null).Prepend(Self);

    /// <param name="replicas">The default N of the buckets.</param>
    public InitStep FromEmpty(int partitions, int replicas)
    {
        var names = Self.Founders.Distinct().Order().ToImmutableArray();
        if (names.IsEmpty) return new InitStep.Refuse($"node {Self.Member.Id} has no dynamo.cluster.founders: set them on all nodes");
        Candidate[] founders = [.. Waiting.Where(node => names.Contains(node.Member.Id)).OrderBy(node => node.Member.Id)];
        if ((WhyTaken() ?? WhyNotEmpty(founders) ?? WhyUnlike(founders, names) ?? WhyIncomplete(founders, names)) is { } refusal)
            return refusal;
        if (founders[0] != Self) return new InitStep.Redirect(founders[0].Member.Address);

        var level = (FeatureLevel)NodeProtocol.Current - (founders.Any(founder => founder.HoldsLevel) ? 1 : 0);
        var state = ClusterState.Empty.With(new ClusterHeader(level, FoundingIds.New(NowMs, Self.Store)));
        state = state with { Entries = GrantChange.AtFounding(state.Entries) };
        foreach (var founder in founders)
            state = UndecidedStores.Name(state.With(founder.Member), founder.Member.Id, founder.Store);
        return new InitStep.Found(state.With(FirstRing.Of([.. state.Members.Values], partitions, replicas)));
    }

    /// <param name="acceptsAbsent">Members of the copies' ring may be missing.</param>
    public InitStep FromCopies(bool acceptsAbsent)
    {
        Candidate[] copies = [.. Waiting.Where(node => node.Copy is not null).OrderBy(node => node.Member.Id)];
        if (copies.Length == 0)
            return new InitStep.Refuse("no waiting node has a store with the file is-a-copy", MayPass: true);
        if (copies[0] != Self) return new InitStep.Redirect(copies[0].Member.Address);
        var formerIds = copies.ToLookup(copy => ClusterId.Of(copy.Copy!), copy => copy.Member.Id).Where(id => id.Key is not null).ToArray();
        if (formerIds.Length > 1)
        {
            var groups = formerIds.Select(id => $"{NodeNames.Some([.. id])} of id {id.Key}");
            return new InitStep.Refuse($"the copies are of different clusters: {string.Join("; ", groups)}");
        }

        var merged = copies.Aggregate(ClusterState.Empty, (state, copy) => state.Merge(copy.Copy!));
        Member[] present = [.. Waiting.Select(node => node.Member).Where(member => merged.RingMembers.Contains(member.Id))];
        if ((WhyTaken(new RollCalls(merged).Bootstrap) ?? WhyTwice(present) ?? WhyAbsent(merged, present, acceptsAbsent)) is { } refusal)
            return refusal;
        var foundedMs = Math.Max(NowMs, StoreCopy.LatestFoundingMs(merged) + 1);
        var state = StoreCopy.WithId(merged, FoundingIds.New(foundedMs, Self.Store));
        state = MergedOptions.Record(merged, state);
        foreach (var member in present) state = state.With(member.After(merged.Members.GetValueOrDefault(member.Id, member)));
        return new InitStep.Found(FeedRules.RenewAfterRecovery(merged, state));
    }

    // A waiting node joins its seeds' cluster by itself, and a repeated call then reports that cluster.
    private InitStep.Refuse? WhyTaken(long? formerId = null) =>
        Others.FirstOrDefault(node => node.Id is not null && (node.Id == formerId || Seeds.Contains(node.Member.Address))) is { } taken
            ? new($"node {taken.Member.Id} at {taken.Member.Address} already belongs to the cluster with id {taken.Id}", MayPass: true)
            : null;

    private InitStep.Refuse? WhyNotEmpty(Candidate[] founders) =>
        founders.Concat(Waiting.Where(node => Seeds.Contains(node.Member.Address))).FirstOrDefault(node => node.Copy is not null) is { } copy
            ? new($"the store of node {copy.Member.Id} is a copy: pass --from-copies, or start that node empty")
            : null;

    private InitStep.Refuse? WhyUnlike(Candidate[] founders, ImmutableArray<NodeId> names)
    {
        // A seed that is a founder by its own list could found a second cluster at the same time.
        var rivals = Waiting.Where(node => Seeds.Contains(node.Member.Address) && node.Founders.Contains(node.Member.Id));
        if (founders.Concat(rivals).FirstOrDefault(node => !node.Founders.ToHashSet().SetEquals(names)) is not { } unlike)
            return WhyTwice([.. founders.Select(founder => founder.Member)]);
        return new(
            $"node {unlike.Member.Id} has other dynamo.cluster.founders than [{string.Join(", ", names)}]: "
            + "give all nodes the same list");
    }

    private static InitStep.Refuse? WhyTwice(Member[] members) =>
        members.GroupBy(member => member.Id).FirstOrDefault(named => named.Skip(1).Any()) is { } twice
            ? new($"the nodes at {string.Join(" and ", twice.Select(member => member.Address))} are both named {twice.Key}")
            : null;

    private InitStep.Refuse? WhyIncomplete(Candidate[] founders, ImmutableArray<NodeId> names)
    {
        if (names.Except(founders.Select(founder => founder.Member.Id)).ToArray() is [_, ..] missing)
            return new($"every founder must run and wait for a cluster, and these do not: {NodeNames.Some(missing)}", MayPass: true);
        return Seeds.Except(Waiting.Select(node => node.Member.Address)).ToArray() is [_, ..] silent
            ? new($"every seed must respond, and these do not: {string.Join(", ", silent)}", MayPass: true)
            : null;
    }

    private static InitStep.Refuse? WhyAbsent(ClusterState merged, Member[] present, bool acceptsAbsent)
    {
        NodeId[] absent = [.. merged.RingMembers.Except(present.Select(member => member.Id))];
        if (acceptsAbsent || absent.Length == 0) return null;
        return new(
            $"these members of the copies do not wait for a cluster: {NodeNames.Some(absent)}. Start them marked or empty, "
            + "or pass --yes to go on without them",
            MayPass: true);
    }
}
