using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Dynamo.Core.Storage;

/// <summary>
/// Most of the work on a small record is waiting for its memory. Whoever has many at hand touches all of them first, so that the processor waits for many at the same time.
/// </summary>
public static class Expected
{
    /// <summary>Fetches a place of memory that is read soon, and does not wait for it.</summary>
    public static unsafe void Touch<T>(ref readonly T place)
        where T : unmanaged
    {
        ref var start = ref Unsafe.As<T, byte>(ref Unsafe.AsRef(in place));
        if (Sse.IsSupported) Sse.Prefetch0(Unsafe.AsPointer(ref start));
        else Use(start);
    }

    // Without it, the compiler would leave the read out.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void Use(byte _)
    {
    }

    /// <summary>Fetches an item of an array, and the array's length. Not even that is waited for, so the item must exist.</summary>
    public static void TouchItem<T>(T[] array, int item)
        where T : unmanaged
    {
        var items = Items(array, item + 1);
        Touch(in items[0]);
        Touch(in items[item]);
    }

    /// <summary>Fetches a few bytes that are a whole array. To ask for their span would wait for the array's header.</summary>
    public static unsafe void TouchBytes(ReadOnlyMemory<byte> bytes)
    {
        if (!Sse.IsSupported) return;
        // The first field is the array. Were it not, the processor would only fetch something else: no address makes it fail.
        var array = (byte*)Unsafe.As<ReadOnlyMemory<byte>, nint>(ref bytes);
        Sse.Prefetch0(array);
        Sse.Prefetch0(array + (2 * sizeof(nint)) + bytes.Length);
    }

    /// <summary>An array's items, without a look at its length: that of a large array lies in another page than the item, and would be one more wait.</summary>
    /// <param name="length">That of the array. It is not checked.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Span<T> Items<T>(T[]? array, int length)
        where T : unmanaged =>
        // Without the comparison, the compiler would read the array's header to find out whether it is null.
        array is null ? [] : MemoryMarshal.CreateSpan(ref MemoryMarshal.GetArrayDataReference(array), length);
}
