using System.Collections.Immutable;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.DataTypes;

/// <summary>A map: named fields of the other types, all of them under what the map has seen. A removed field is one that holds nothing.</summary>
internal sealed class MapContent : DataContent
{
    public static readonly MapContent Empty = new([]);

    private static readonly Comparer<Entry> ByField = Comparer<Entry>.Create((a, b) => a.Field.CompareTo(b.Field));

    // In the order of the fields.
    private readonly Entry[] _entries;

    private MapContent(Entry[] entries) => _entries = entries;

    public override DataKind Kind => DataKind.Map;

    public override bool IsEmpty => _entries.Length == 0;

    public override DataView View => new DataView.Map([.. _entries.Select(entry => (entry.Field, entry.Content.View))]);

    public override DataContent Join(DataContent other, Pasts pasts)
    {
        ReadOnlySpan<Entry> mine = _entries;
        ReadOnlySpan<Entry> theirs = ((MapContent)other)._entries;
        var joined = new List<Entry>(mine.Length);
        while (!mine.IsEmpty || !theirs.IsEmpty)
        {
            var order = mine.IsEmpty ? 1 : theirs.IsEmpty ? -1 : mine[0].Field.CompareTo(theirs[0].Field);
            var field = order <= 0 ? mine[0].Field : theirs[0].Field;
            var own = order <= 0 ? mine[0].Content : EmptyOf(field.Kind);
            var their = order >= 0 ? theirs[0].Content : EmptyOf(field.Kind);
            joined.Add(new(field, own.Join(their, pasts)));
            if (order <= 0) mine = mine[1..];
            if (order >= 0) theirs = theirs[1..];
        }
        return WithoutEmpty(joined);
    }

    public override DataContent Without(ImmutableArray<UpdateLog.Entry> updates) =>
        WithoutEmpty(_entries.Select(entry => entry with { Content = entry.Content.Without(updates) }));

    public override DataContent Seal(Predicate<Dot> mayBeSealed, List<Dot> aliases) =>
        new MapContent(Array.ConvertAll(_entries, entry => entry with { Content = entry.Content.Seal(mayBeSealed, aliases) }));

    public override DataContent Apply(DataOperation operation, DataWrite write)
    {
        var change = (DataOperation.Fields)operation;
        var removed = change.Removes.ToHashSet();
        var kept = removed.Count == 0 ? _entries : Array.FindAll(_entries, entry => !removed.Contains(entry.Field));
        var updated = new SortedDictionary<Field, DataContent>();
        foreach (var (field, update) in change.Updates)
        {
            if (update.Kind != field.Kind || field.Kind == DataKind.Map)
                throw new BadOperationException($"the field {field.Name} cannot be updated as a {update.Kind}");
            var held = updated.GetValueOrDefault(field) ?? ContentOf(field, kept);
            updated[field] = held.Apply(update, write);
        }

        var next = new List<Entry>(kept.Length + updated.Count);
        var at = 0;
        foreach (var (field, content) in updated)
        {
            for (; at < kept.Length && kept[at].Field.CompareTo(field) < 0; at++) next.Add(kept[at]);
            if (at < kept.Length && kept[at].Field == field) at++;
            if (!content.IsEmpty) next.Add(new(field, content));
        }
        return new MapContent([.. next, .. kept.AsSpan(at)]);
    }

    public override void Write(ByteWriter to)
    {
        to.Count(_entries.Length);
        foreach (var (field, content) in _entries)
        {
            to.Text(field.Name);
            to.Byte((byte)field.Kind);
            content.Write(to);
        }
    }

    public static MapContent Read(ref ByteReader from)
    {
        var entries = new Entry[from.ListLength(3)];
        var isSorted = true;
        for (var i = 0; i < entries.Length; i++)
        {
            var field = new Field(from.Text(), DataCodec.FieldKind(ref from));
            isSorted &= i == 0 || entries[i - 1].Field.CompareTo(field) < 0;
            entries[i] = new(field, Read(field.Kind, ref from));
        }
        // Half of a surrogate pair is stored as U+FFFD, so such a name can come back in another place, or twice.
        return new MapContent(isSorted ? entries : [.. Enumerable.Reverse(entries).DistinctBy(entry => entry.Field).Order(ByField)]);
    }

    private static MapContent WithoutEmpty(IEnumerable<Entry> entries) => new([.. entries.Where(entry => !entry.Content.IsEmpty)]);

    private static DataContent ContentOf(Field field, Entry[] entries)
    {
        var absent = new Entry(field, EmptyOf(field.Kind));
        var index = Array.BinarySearch(entries, absent, ByField);
        return index < 0 ? absent.Content : entries[index].Content;
    }

    private readonly record struct Entry(Field Field, DataContent Content);
}
