using System.Collections.Immutable;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Feeds;

/// <summary>
/// The age of a store's commits, for one feed. A tombstone is retained until its commit is released. Ages count the
/// node's running time, so no wall clock releases one. All times are in milliseconds.
/// </summary>
/// <param name="Term">See <see cref="FeedLayout.TermOf"/>. Ages start again with each term.</param>
/// <param name="Released">The last commit that was known a whole retention ago.</param>
/// <param name="Marks">The store's last commit at some times of the monotonic clock, oldest first.</param>
internal sealed record FeedAges(ulong? Term, long Released, ImmutableArray<(long At, long Commit)> Marks)
{
    public static readonly FeedAges None = new(null, 0, []);

    private const int MarksPerRetention = 64;

    /// <summary>
    /// The <see cref="Released"/> that is on disk. Only these tombstones may go, so that a node that crashes never claims
    /// to have retained a tombstone that it has let go.
    /// </summary>
    public long Reapable { get; init; } = Released;

    /// <summary>A cluster time at which the term had begun on this node; null: not noted yet.</summary>
    public long? BeganMs { get; init; }

    /// <param name="term">Null: nothing ages.</param>
    public FeedAges Advance(ulong? term, long retention, long now, long lastCommit)
    {
        if (term is null) return None;
        var before = term == Term ? this : None;
        var (_, released, marks) = before;
        if (marks.IsEmpty || now - marks[^1].At >= retention / MarksPerRetention) marks = marks.Add((now, lastCommit));
        for (; !marks.IsEmpty && now - marks[0].At >= retention; marks = marks.RemoveAt(0)) released = marks[0].Commit;
        return before with { Term = term, Released = released, Marks = marks };
    }

    /// <summary>The time for which no commit after this one will be released.</summary>
    public long Remaining(long commit, long retention, long now) =>
        commit < Released ? 0
        : Marks.Where(mark => mark.Commit > commit).Select(mark => Math.Max(0, mark.At + retention - now))
            .FirstOrDefault(retention);

    /// <summary>A commit that was known at a time of the monotonic clock; 0: the marks do not go back so far.</summary>
    public long CommitAt(long time) => Marks.LastOrDefault(mark => mark.At <= time).Commit;

    /// <summary>Saves ages in place of times, so the time until <see cref="Read"/> does not count.</summary>
    public void Write(ByteWriter to, long now)
    {
        to.Optional(Term, static (writer, term) => writer.Fixed64(term));
        to.Count(Released);
        to.List(Marks, mark =>
        {
            to.Count(now - mark.At);
            to.Count(mark.Commit);
        });
    }

    public static FeedAges Read(ref ByteReader from, long now) => new(
        from.Optional(static (ref term) => term.Fixed64()), from.Count(),
        from.List(2, (ref mark) => (now - mark.Count(), mark.Count())));
}
