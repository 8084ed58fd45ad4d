using System.Collections.Immutable;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.DataTypes;

/// <summary>A set (observed-remove, without tombstones): for each element the writes that added it. A removal drops those it has seen.</summary>
/// <remarks>It stays in its stored format, because a request touches few of its elements.</remarks>
internal sealed class SetContent : DataContent
{
    public static readonly SetContent Empty = new([], count: 0);

    // Each element with its marks, in the order of the elements' bytes.
    private readonly byte[] _entries;
    private readonly int _count;

    private SetContent(byte[] entries, int count) => (_entries, _count) = (entries, count);

    public override DataKind Kind => DataKind.Set;

    public override bool IsEmpty => _count == 0;

    public override DataView View
    {
        get
        {
            var elements = ImmutableArray.CreateBuilder<ByteString>(_count);
            for (var at = new Cursor(_entries); !at.IsAtEnd; at.MoveNext()) elements.Add(at.Element);
            return new DataView.Set(elements.MoveToImmutable());
        }
    }

    public static SetContent Read(ref ByteReader from)
    {
        var count = from.ListLength(2);
        var entries = from.Rest;
        ReadOnlySpan<byte> last = default;
        for (var i = 0; i < count; i++)
        {
            var element = from.BytesInPlace();
            if (i > 0 && last.SequenceCompareTo(element) >= 0) throw new MalformedBytesException("a set's elements are out of order");
            last = element;
            SkipMarks(ref from);
        }
        return new(entries[..^from.Left].ToArray(), count);
    }

    public override DataContent Join(DataContent other, Pasts pasts)
    {
        var mine = new Cursor(_entries);
        var theirs = new Cursor(((SetContent)other)._entries);
        var joined = new Builder();
        while (!mine.IsAtEnd || !theirs.IsAtEnd)
        {
            var order = mine.IsAtEnd ? 1 : theirs.IsAtEnd ? -1 : mine.Element.CompareTo(theirs.Element);
            if (order < 0) joined.Add(mine.Element, Dotted.Join(mine.Marks, [], pasts));
            else if (order > 0) joined.Add(theirs.Element, Dotted.Join([], theirs.Marks, pasts));
            else if (mine.Entry.SequenceEqual(theirs.Entry)) joined.Add(mine.Entry);
            else joined.Add(mine.Element, Dotted.Join(mine.Marks, theirs.Marks, pasts));
            if (order <= 0) mine.MoveNext();
            if (order >= 0) theirs.MoveNext();
        }
        return joined.ToSet();
    }

    public override DataContent Apply(DataOperation operation, DataWrite write)
    {
        var change = (DataOperation.Change)operation;
        var added = change.Adds.ToHashSet();
        var at = new Cursor(_entries);
        var next = new Builder();
        foreach (var element in added.Union(change.Removes).Order())
        {
            for (; !at.IsAtEnd && at.Element.CompareTo(element) < 0; at.MoveNext()) next.Add(at.Entry);
            if (!at.IsAtEnd && at.Element == element) at.MoveNext();
            if (added.Contains(element)) next.Add(element, [new Mark(write.Dot)]);
        }
        for (; !at.IsAtEnd; at.MoveNext()) next.Add(at.Entry);
        return next.ToSet();
    }

    public override void Write(ByteWriter to)
    {
        to.Count(_count);
        to.Append(_entries);
    }

    private static void SkipMarks(ref ByteReader from)
    {
        for (var left = from.ListLength(10); left > 0; left--) VersionCodec.ReadDot(ref from);
    }

    /// <summary>Stands on one entry.</summary>
    private ref struct Cursor
    {
        private readonly byte[] _entries;
        private ByteReader _rest;
        private int _start;
        private int _marksStart;

        public Cursor(byte[] entries)
        {
            _entries = entries;
            _rest = new(entries);
            MoveNext();
        }

        public readonly bool IsAtEnd => _start == _entries.Length;

        public ByteString Element { get; private set; }

        public readonly ReadOnlySpan<byte> Entry => _entries.AsSpan(_start..Position);

        public readonly ImmutableArray<Mark> Marks
        {
            get
            {
                var from = new ByteReader(_entries.AsMemory(_marksStart));
                return DataTypes.Marks.Read(ref from);
            }
        }

        private readonly int Position => _entries.Length - _rest.Left;

        public void MoveNext()
        {
            _start = Position;
            if (IsAtEnd) return;
            var length = _rest.BytesInPlace().Length;
            _marksStart = Position;
            Element = new(_entries.AsMemory(_marksStart - length, length));
            SkipMarks(ref _rest);
        }
    }

    /// <summary>Takes entries in order.</summary>
    private sealed class Builder
    {
        private readonly ByteWriter _to = new();
        private int _count;

        public void Add(ReadOnlySpan<byte> entry)
        {
            _to.Append(entry);
            _count++;
        }

        /// <summary>An element without marks is removed.</summary>
        public void Add(ByteString element, ImmutableArray<Mark> marks)
        {
            if (marks.IsEmpty) return;
            _to.Bytes(element.Bytes.Span);
            Marks.Write(_to, marks);
            _count++;
        }

        public SetContent ToSet() => new(_to.ToArray(), _count);
    }
}
