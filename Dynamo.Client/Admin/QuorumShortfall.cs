using Dynamo.Core.Buckets;

namespace Dynamo.Client.Admin;

/// <summary>Finds quorums that a ring is too small to meet, even with all its nodes up.</summary>
internal static class QuorumShortfall
{
    public static int NodesNeeded(QuorumRules q) => new[] { q.R, q.W, q.PR, q.PW, q.DW }.Max();

    /// <remarks>A null name stands for all buckets with the default options.</remarks>
    /// <returns>Null if all quorums can be met.</returns>
    public static string? Describe(IEnumerable<(string? Name, QuorumRules Quorum)> buckets, int nodes)
    {
        if (buckets.Where(b => NodesNeeded(b.Quorum) > nodes).ToArray() is not [var first, .. var others]) return null;
        var subject = first.Name is null ? "the default quorums" : $"the quorums of bucket '{first.Name}'";
        return $"requests would fail: {subject} need {NodesNeeded(first.Quorum)} nodes, in a ring of {nodes}"
            + (others.Length > 0 ? $" (other buckets affected: {others.Length})" : "");
    }
}
