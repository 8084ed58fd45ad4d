using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Client.Syntax;

namespace Dynamo.Client.Documents;

/// <summary>A declared index; see <see cref="IndexInfo"/>.</summary>
/// <remarks><c>State</c>: building, current or behind. <c>Unreadable</c>: counted up to 1000. <c>Note</c>: says that
/// no record has the field, names a field that differs in case, or says that numbers sort as text.</remarks>
internal sealed record IndexDocument(
    string Bucket, string Index, string Path, bool IgnoreCase, string? SortPath, string? SortType, string State,
    long KeysRead, long? LagMs, int Unreadable, IReadOnlyList<string> Followers, string? Failure, string? Note = null)
{
    public static IndexDocument Of(IndexInfo index, IndexNotes notes)
    {
        var (declared, status) = (index.Declaration, index.Status);
        return new(
            index.Bucket, index.Name, declared.Path, declared.IgnoresCase, declared.SortPath,
            declared.SortPath is null ? null : declared.SortWord, status.State.ToString().ToLowerInvariant(),
            status.KeysRead, (long?)status.Lag?.TotalMilliseconds, index.Unreadable,
            [.. index.Followers.Select(node => node.Name)], index.Failure, notes.Of(index.Bucket, index.Name));
    }
}

/// <remarks><c>Unreached</c>: members that did not confirm a change, and learn it by gossip.</remarks>
internal sealed record IndexesDocument(IReadOnlyList<IndexDocument> Indexes, IReadOnlyList<string>? Unreached)
{
    public static IndexesDocument Of(IEnumerable<IndexInfo> indexes, ChangedBucket? change, IndexNotes? notes = null) => new(
        [.. indexes.Select(index => IndexDocument.Of(index, notes ?? IndexNotes.None))],
        change is { Unreached: [_, ..] nodes } ? [.. nodes.Select(node => node.Name)] : null);
}
