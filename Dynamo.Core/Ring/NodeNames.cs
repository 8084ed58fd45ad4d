namespace Dynamo.Core.Ring;

internal static class NodeNames
{
    private const int MaxNamed = 10;

    /// <summary>The first names of a list that may be as long as the cluster is large.</summary>
    public static string Some(IReadOnlyCollection<NodeId> nodes) =>
        string.Join(", ", nodes.Take(MaxNamed)) + (nodes.Count > MaxNamed ? $" and {nodes.Count - MaxNamed} more" : "");

    /// <summary>The end of the message about a missed quorum.</summary>
    public static string MissingIn(string bucket, IReadOnlyCollection<NodeId> nodes)
    {
        var place = bucket == "" ? "all buckets" : $"bucket {bucket}";
        return nodes.Count == 0 ? $" ({place})" : $" ({place}; missing: {Some([.. nodes.Order()])})";
    }
}
