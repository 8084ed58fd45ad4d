using Dynamo.Client.Admin;
using Dynamo.Client.Documents;

namespace Dynamo.Http.Documents;

/// <summary>The cluster at one moment.</summary>
/// <param name="Node">The node that asked the others.</param>
/// <param name="ClusterId">Absent: the node waits for a cluster.</param>
internal sealed record LiveDocument(
    string Node, StatusDocument Status, TrafficDocument Traffic, TransfersDocument Transfers, HintsDocument Hints,
    IReadOnlyList<ExchangeDocument> AntiEntropy, DefaultQuorumDocument DefaultQuorum, string? ClusterId = null);

/// <summary>The quorums of buckets without options of their own.</summary>
internal sealed record DefaultQuorumDocument(int N, int R, int W);

/// <summary>The requests of the last five seconds.</summary>
/// <param name="Nodes">By the node that coordinated them; without nodes that do not answer.</param>
internal sealed record TrafficDocument(RateDocument All, IReadOnlyDictionary<string, RateDocument> Nodes);

/// <param name="P50Ms">0: there were no requests.</param>
internal sealed record RateDocument(double PerSecond, double FailedPerSecond, double P50Ms, double P99Ms, double P999Ms)
{
    public static RateDocument Of(RequestFigures requests, double perSecond, double failedPerSecond) =>
        new(Math.Round(perSecond, 1), Math.Round(failedPerSecond, 1), Latency(requests, 0.5), Latency(requests, 0.99), Latency(requests, 0.999));

    private static double Latency(RequestFigures requests, double share) => Math.Round(requests.Percentile(share).TotalMilliseconds, 2);
}

/// <summary>What the anti-entropy of a node does.</summary>
/// <param name="With">The node that it compares with now.</param>
/// <param name="Building">It still builds its hash trees.</param>
/// <param name="KeysDiffering">Keys that differed since the node's start, in the exchanges that it opened.</param>
internal sealed record ExchangeDocument(string Node, string? With, bool Building, long KeysDiffering)
{
    public static ExchangeDocument Of(MemberInfo member, ExchangeState state) => new(member.Id.Name, state.Peer?.Name, state.IsBuilding, state.KeysDiffering);
}
