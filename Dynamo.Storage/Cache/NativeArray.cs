using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Dynamo.Storage.Cache;

/// <summary>
/// Zeroed memory outside the managed heap, whose limit in a container is only three quarters of the container's. A page
/// becomes resident when it is first written. Callers must not dispose the array while they use a slice.
/// </summary>
internal sealed unsafe class NativeArray<T> : SafeHandle
    where T : unmanaged
{
    public NativeArray(long length)
        : base(invalidHandleValue: 0, ownsHandle: true)
    {
        Length = length;
        SetHandle((nint)NativeMemory.AllocZeroed(checked((nuint)length), (nuint)sizeof(T)));
    }

    public long Length { get; }

    public override bool IsInvalid => handle == 0;

    public Span<T> Slice(long start, int count)
    {
        ObjectDisposedException.ThrowIf(IsClosed, this);
        ArgumentOutOfRangeException.ThrowIfNegative(start);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(start, Length - count);
        return new Span<T>((T*)handle + start, count);
    }

    /// <summary>Asks the CPU to load the cache lines of some elements, and does not wait for them.</summary>
    public void Prefetch(long start, int count)
    {
        const int lineBytes = 64;
        if (!Sse.IsSupported) return;
        var first = (byte*)((T*)handle + start);
        for (var offset = 0; offset < count * sizeof(T); offset += lineBytes) Sse.Prefetch0(first + offset);
    }

    protected override bool ReleaseHandle()
    {
        NativeMemory.Free((void*)handle);
        return true;
    }
}
