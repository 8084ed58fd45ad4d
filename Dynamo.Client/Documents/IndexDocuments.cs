using Dynamo.Client.Admin;

namespace Dynamo.Client.Documents;

/// <summary>A declared index; see <see cref="IndexInfo"/>.</summary>
/// <remarks><c>State</c>: building, current or behind. <c>Unreadable</c>: counted up to 1000.</remarks>
internal sealed record IndexDocument(
    string Bucket, string Index, string Path, bool IgnoreCase, string? SortPath, string? SortType, string State,
    long KeysRead, long? LagMs, int Unreadable, IReadOnlyList<string> Followers, string? Failure)
{
    public static IndexDocument Of(IndexInfo index)
    {
        var (declared, status) = (index.Declaration, index.Status);
        return new(
            index.Bucket, index.Name, declared.Path, declared.IgnoresCase, declared.SortPath,
            declared.SortPath is null ? null : declared.SortWord, status.State.ToString().ToLowerInvariant(),
            status.KeysRead, (long?)status.Lag?.TotalMilliseconds, index.Unreadable,
            [.. index.Followers.Select(node => node.Name)], index.Failure);
    }
}

/// <remarks><c>Unreached</c>: members that did not confirm a change, and learn it by gossip.</remarks>
internal sealed record IndexesDocument(IReadOnlyList<IndexDocument> Indexes, IReadOnlyList<string>? Unreached)
{
    public static IndexesDocument Of(IEnumerable<IndexInfo> indexes, ChangedBucket? change) => new(
        [.. indexes.Select(IndexDocument.Of)],
        change is { Unreached: [_, ..] nodes } ? [.. nodes.Select(node => node.Name)] : null);
}
