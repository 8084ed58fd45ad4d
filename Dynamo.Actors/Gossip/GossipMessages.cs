using System.Collections.Immutable;
using Akka.Configuration;
using Dynamo.Actors.Settings;
using Dynamo.Core.FailureDetection;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Composes this node's messages of a round. A round opens with a syn, which has the hash of the state. An equal hash gets
/// an ack, and another gets marks. Then each side sends a delta with the entries that the other lacks.
/// </summary>
/// <param name="akka">The actor system's configuration.</param>
/// <param name="isNew">This node started with an empty store.</param>
internal sealed class GossipMessages(
    OwnState own, ClusterSearch search, LevelVotes levels, Detection detection, Clocks clocks, DynamoSettings settings,
    Config akka, Random random, bool isNew)
{
    private readonly ImmutableArray<AgreedSetting> _agreed = AgreedSettings.Of(settings, akka);
    private readonly ClusterSeal _seal = new(settings.Cluster.Secret);

    // Marks, suspicions and the state difference share one message.
    private readonly GossipExchange _exchange = new(
        markBytes: settings.Gossip.MaxMessageBytes / 4, differenceBytes: settings.Gossip.MaxMessageBytes / 2, isNew);

    /// <inheritdoc cref="IGossipNode.Origin"/>
    public Origin Origin
    {
        get
        {
            var (cluster, self) = (settings.Cluster.Name, own.Self);
            var seal = _seal.Of(cluster, self.Id, self.Incarnation);
            return new(cluster, self.Id, self.Incarnation, (int)levels.Announced(own.State), seal);
        }
    }

    /// <summary>The rule that admits the peers whose cluster name, secret and settings match this node's.</summary>
    public Admission NewAdmission() => new(settings.Cluster.Name, _seal, _agreed);

    /// <summary>Why the sender could not be in this node's cluster; null: it could.</summary>
    public string? WhyUnlike(CandidateReport report)
    {
        var (from, at) = (report.Syn.From, report.Candidate.Member.Address);
        if (from.Cluster != settings.Cluster.Name) return $"the node at {at} is of the cluster '{from.Cluster}'";
        if (!_seal.Fits(from)) return $"node {from.Node} has another dynamo.cluster.secret";
        SettingDifference[] refused = [.. Agreement.Compare(_agreed, report.Syn.Settings).Where(setting => setting.IsRefused)];
        return refused.Length == 0 ? null : Agreement.InWords(refused, own.Self.Id, from.Node);
    }

    public GossipSyn Syn() =>
        new(Origin, own.GossipHash, Suspicions(), _agreed.Add(ClusterId.ToSetting(search.Id)), clocks.NowMs);

    public IGossip AckOrMarks(GossipSyn syn)
    {
        var marks = _exchange.Answer(syn.Hash, own.State, own.GossipHash);
        var clock = clocks.Answer(syn);
        if (marks is null) return new GossipAck(Origin, Suspicions(), clock);
        return new GossipMarks(Origin, marks, Suspicions(), clock);
    }

    /// <summary>The opener's delta. It has this node's marks too, from which the peer makes the last one.</summary>
    public GossipDelta FirstDelta(StateMarks theirs) => Delta(theirs, _exchange.OwnMarks(own.State, theirs));

    public GossipDelta LastDelta(StateMarks theirs) => Delta(theirs, ownMarks: null);

    /// <inheritdoc cref="GossipExchange.MeetsFormerLife"/>
    public bool MeetsFormerLife(StateMarks theirs) => _exchange.MeetsFormerLife(theirs, own.Self.Id);

    private GossipDelta Delta(StateMarks theirs, StateMarks? ownMarks) =>
        new(Origin, _exchange.Difference(own.State, theirs, own.Self.Id), ownMarks);

    private ImmutableArray<Suspicion> Suspicions() =>
        detection.Opinions.ToTell(settings.Gossip.MaxMessageBytes / 4, random);
}
