using System.Collections.Immutable;

namespace Dynamo.Core.Wire;

internal delegate T ItemReader<out T>(ref ByteReader from);

/// <summary>Lists, options and enums.</summary>
internal static class ListFormats
{
    public static void List<T>(this ByteWriter to, IReadOnlyCollection<T> items, Action<T> write)
    {
        to.Count(items.Count);
        foreach (var item in items) write(item);
    }

    public static ImmutableArray<T> List<T>(this ref ByteReader from, ItemReader<T> read) => from.List(1, read);

    /// <param name="minItemBytes">Bounds the length by the bytes that are left.</param>
    public static ImmutableArray<T> List<T>(this ref ByteReader from, int minItemBytes, ItemReader<T> read)
    {
        var items = ImmutableArray.CreateBuilder<T>(from.ListLength(minItemBytes));
        while (items.Count < items.Capacity) items.Add(read(ref from));
        return items.MoveToImmutable();
    }

    public static ImmutableArray<string> Texts(this ref ByteReader from) => from.List((ref item) => item.Text());

    public static void Optional<T>(this ByteWriter to, T? value, Action<ByteWriter, T> write)
        where T : struct
    {
        to.Bool(value.HasValue);
        if (value is { } given) write(to, given);
    }

    public static T? Optional<T>(this ref ByteReader from, ItemReader<T> read)
        where T : struct => from.Bool() ? read(ref from) : null;

    public static void Nullable<T>(this ByteWriter to, T? value, Action<ByteWriter, T> write)
        where T : class
    {
        to.Bool(value is not null);
        if (value is not null) write(to, value);
    }

    public static T? Nullable<T>(this ref ByteReader from, ItemReader<T> read)
        where T : class => from.Bool() ? read(ref from) : null;

    public static T OneOf<T>(this ref ByteReader from)
        where T : struct, Enum => (T)Enum.ToObject(typeof(T), from.Byte()) is var value && Enum.IsDefined(value)
            ? value : throw new MalformedBytesException($"{value} is no {typeof(T).Name}");
}
