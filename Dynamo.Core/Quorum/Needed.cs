using Dynamo.Core.Buckets;

namespace Dynamo.Core.Quorum;

/// <summary>The answers that one request needs: the R and PR of a get, or the W, PW and DW of a put.</summary>
/// <param name="Answers">From any participant, fallbacks too.</param>
/// <param name="Primaries">How many of the answers must be from primaries.</param>
/// <param name="Synced">How many of the answers must come after the write was synced to disk.</param>
internal readonly record struct Needed(int Answers, int Primaries = 0, int Synced = 0)
{
    public static Needed ForGet(QuorumRules rules) => new(rules.R, rules.PR);

    public static Needed ForPut(QuorumRules rules) => new(rules.W, rules.PW, rules.DW);

    /// <param name="nodes">All that could answer.</param>
    /// <param name="plannedNodes">The nodes of the ring once its change has settled; 0: it is not changing.</param>
    /// <exception cref="BadQuorumException">So few are not enough.</exception>
    public Needed CheckedWith(int nodes, int plannedNodes)
    {
        var least = Math.Max(Answers, Math.Max(Primaries, Synced));
        if (least <= nodes) return this;
        if (least > plannedNodes) throw new BadQuorumException($"{least} nodes must answer, and the cluster has only {nodes}");
        throw new BadQuorumException($"{least} nodes must answer, and the partition has only {nodes} until it has moved")
        {
            IsTransient = true,
        };
    }
}
