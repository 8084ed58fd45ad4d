using System.Collections.Immutable;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Versioning;

/// <summary>
/// The write ids of the recent updates of a key's data type. A resent update may get a dot at two coordinators; such
/// dots are <i>twins</i>, and a removal that has seen one removes both (docs/decisions/replication.md). The log outlives
/// a delete of the key, merges with its version set, and is part of no digest.
/// </summary>
internal sealed class UpdateLog
{
    /// <summary>
    /// Entries kept for each tenure and its predecessors together, of the updates that their clients sent to that store
    /// first.
    /// </summary>
    public const int MaxFirst = 32;

    /// <summary>The same of resent updates. Their twins may appear only when a crashed node is back.</summary>
    public const int MaxAgain = 256;

    public static readonly UpdateLog Empty = new([], CausalContext.Empty, []);
    private const int EntryBytes = 12;

    // Newest first: by dot, descending.
    private readonly ImmutableArray<Entry> _entries;
    private ILookup<Dot, Entry>? _twins;

    private UpdateLog(ImmutableArray<Entry> entries, CausalContext deleted, ImmutableHashSet<Tenure> retired) =>
        (_entries, Deleted, Retired) = (entries, deleted, retired);

    /// <param name="IsAgain">Another store was sent the update before.</param>
    internal readonly record struct Entry(Dot Dot, ulong WriteId, bool IsAgain);

    /// <summary>The writes that a delete or a plain put of the key has seen.</summary>
    public CausalContext Deleted { get; }

    /// <summary>Tenures that a crash ended, and whose successors have filled the window. Only their resent updates are kept.</summary>
    public ImmutableHashSet<Tenure> Retired { get; }

    public ImmutableArray<Entry> Entries => _entries;

    public bool IsEmpty => _entries.IsEmpty;

    /// <summary>Approximate encoded size.</summary>
    public int Bytes => EntryBytes * (_entries.Length + (2 * (Deleted.Vector.Length + Deleted.Cloud.Length)));

    /// <summary>All copies of the resent updates of which a delete has seen one.</summary>
    public ImmutableArray<Entry> DeletedTwins => Deleted.IsEmpty ? [] : _entries.RemoveAll(entry =>
        !Twins.Contains(entry.Dot) || (!Deleted.Covers(entry.Dot) && TwinIn(Deleted, entry.Dot) is null));

    private ILookup<Dot, Entry> Twins => _twins ??= (
        from one in _entries
        join other in _entries on one.WriteId equals other.WriteId
        where one.Dot != other.Dot
        select (one.Dot, Twin: other)).ToLookup(pair => pair.Dot, pair => pair.Twin);

    /// <returns>Null: the update has not been applied, as far as this log knows.</returns>
    public Dot? DotOf(ulong writeId)
    {
        foreach (var entry in _entries)
            if (entry.WriteId == writeId) return entry.Dot;
        return null;
    }

    /// <returns>The dot's write id, if the context covers a twin of the dot; otherwise null.</returns>
    public ulong? TwinIn(CausalContext context, Dot dot)
    {
        foreach (var twin in Twins[dot])
            if (context.Covers(twin.Dot)) return twin.WriteId;
        return null;
    }

    /// <summary>Adds to a context the twins of its dots.</summary>
    public CausalContext WithTwins(CausalContext context) =>
        Twins.Select(twins => twins.Key).Where(dot => TwinIn(context, dot) is not null)
            .Aggregate(context, (all, dot) => all.With(dot));

    /// <summary>True for a value that consists only of deleted updates and of their twins.</summary>
    public bool IsLateCopy(Sibling sibling) =>
        sibling.IsTyped && !Deleted.IsEmpty && TwinIn(Deleted, sibling.Dot) is not null
        && SeenBy(sibling) is { } seen && WithTwins(Deleted).Covers(SealedTenures.WithoutAliases(seen));

    public UpdateLog With(Entry update) => update.WriteId == 0 ? this : Merge(new UpdateLog([update], Deleted, Retired));

    public UpdateLog WithDeleted(CausalContext deleted)
    {
        var writes = deleted.WithoutBallots();
        return Deleted.Covers(writes) ? this : new(_entries, Deleted.Join(writes), Retired);
    }

    /// <summary>Retires the tenures whose updates would have left the window if their store had kept its id.</summary>
    /// <param name="lineage">The tenures that one store has had of the key, newest first. All but the first have ended.</param>
    public UpdateLog Retire(IEnumerable<Tenure> lineage)
    {
        var (retired, newer) = (Retired, 0);
        foreach (var tenure in lineage)
        {
            if (newer >= MaxFirst) retired = retired.Add(tenure);
            else newer += _entries.Count(entry => entry.Dot.Tenure == tenure && !entry.IsAgain);
        }
        return retired.Count == Retired.Count ? this : Merge(new UpdateLog([], Deleted, retired));
    }

    /// <returns>This object, if the other log adds nothing.</returns>
    public UpdateLog Merge(UpdateLog other)
    {
        var (mine, theirs) = (_entries, other._entries);
        var merged = ImmutableArray.CreateBuilder<Entry>(Math.Max(mine.Length, theirs.Length));
        var retired = other.Retired.IsEmpty || other.Retired == Retired ? Retired : Retired.Union(other.Retired);
        var (tenure, first, again, hasNews) = (default(Tenure), 0, 0, retired.Count > Retired.Count);
        for (int i = 0, j = 0; i < mine.Length || j < theirs.Length;)
        {
            var order = i == mine.Length ? -1 : j == theirs.Length ? 1 : mine[i].Dot.CompareTo(theirs[j].Dot);
            var entry = order >= 0 ? mine[i++] : theirs[j];
            if (order <= 0) j++;
            if (entry.Dot.Tenure != tenure)
                (tenure, first, again) = (entry.Dot.Tenure, retired.Contains(entry.Dot.Tenure) ? MaxFirst : 0, 0);
            if (entry.IsAgain ? ++again > MaxAgain : ++first > MaxFirst) continue;
            merged.Add(entry);
            hasNews |= order < 0;
        }
        return (hasNews ? new UpdateLog(merged.DrainToImmutable(), Deleted, retired) : this).WithDeleted(other.Deleted);
    }

    /// <summary>Writes nothing for an empty log.</summary>
    /// <param name="clock">That of the version set. Retired tenures are written as positions in its vector.</param>
    public void Write(ByteWriter to, CausalContext clock)
    {
        if (IsEmpty) return;
        to.Count(_entries.Length);
        var last = default(Dot);
        foreach (var (dot, writeId, isAgain) in _entries)
        {
            var isNext = dot == last with { Count = last.Count - 1 };
            to.Byte((byte)((isAgain ? 1 : 0) | (isNext ? 0 : 2)));
            if (!isNext) VersionCodec.Write(to, dot);
            to.Fixed64(writeId);
            last = dot;
        }
        VersionCodec.Write(to, Deleted);
        if (Retired.IsEmpty) return;
        for (var start = 0; start < clock.Vector.Length; start += 8)
        {
            var bits = 0;
            for (var i = start; i < Math.Min(start + 8, clock.Vector.Length); i++)
                if (Retired.Contains(clock.Vector[i].Tenure)) bits |= 1 << (i - start);
            to.Byte((byte)bits);
        }
    }

    /// <summary>Reads a log, or padding or the end in place of an empty one.</summary>
    public static UpdateLog Read(ref ByteReader from, CausalContext clock)
    {
        if (from.AtEnd || from.ListLength(9) is not (> 0 and var count)) return Empty;
        var entries = ImmutableArray.CreateBuilder<Entry>(count);
        for (var last = default(Dot); entries.Count < count; last = entries[^1].Dot)
        {
            var flags = from.Byte();
            var dot = (flags & 2) == 0 ? last with { Count = last.Count - 1 } : VersionCodec.ReadDot(ref from);
            if (dot.Count < 1 || (entries.Count > 0 && dot.CompareTo(last) >= 0))
                throw new MalformedBytesException("an update log that is out of order");
            entries.Add(new Entry(dot, from.Fixed64(), (flags & 1) != 0));
        }
        var (deleted, retired) = (VersionCodec.ReadContext(ref from), Empty.Retired);
        for (var start = 0; start < clock.Vector.Length && !from.AtEnd; start += 8)
        {
            for (int bits = from.Byte(), i = start; bits != 0 && i < clock.Vector.Length; bits >>= 1, i++)
                if ((bits & 1) != 0) retired = retired.Add(clock.Vector[i].Tenure);
        }
        return new UpdateLog(entries.MoveToImmutable(), deleted, retired);
    }

    /// <summary>A typed value starts with its format, its kind and the dots that it has seen.</summary>
    /// <returns>Null: the value is damaged.</returns>
    public static CausalContext? SeenBy(Sibling typed)
    {
        try
        {
            var from = new ByteReader(typed.Value[Math.Min(2, typed.Value.Length)..]);
            return VersionCodec.ReadContext(ref from);
        }
        catch (MalformedBytesException)
        {
            return null;
        }
    }
}
