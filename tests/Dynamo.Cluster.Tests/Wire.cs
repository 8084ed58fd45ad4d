namespace Dynamo.Cluster.Tests;

/// <summary>What the connections between two programs run over, one lane for each direction.</summary>
internal sealed record Wire(Lane There, Lane Back)
{
    /// <summary>A wire that nothing happens to.</summary>
    public static Wire Whole => new(new Lane(), new Lane());

    public async Task CarryAsync(Stream outer, Stream inner, ReadOnlyMemory<byte> first, CancellationToken over)
    {
        await There.WriteAsync(inner, first, over);
        try
        {
            await await Task.WhenAny(There.CopyAsync(outer, inner, over), Back.CopyAsync(inner, outer, over));
        }
        catch (IOException)
        {
            // One side is gone. The other one learns it when news can reach it.
        }
        await There.WhenWholeAsync(over);
        await Back.WhenWholeAsync(over);
    }
}

/// <summary>One direction of a wire, as TCP shows its faults: bytes are late or held up, never lost.</summary>
internal sealed class Lane
{
    private const int ChunkBytes = 32 << 10;
    private volatile TaskCompletionSource? _cut;
    private int _hindered;

    /// <summary>The number of chunks that a cut or a delay has held up.</summary>
    public int Hindered => Volatile.Read(ref _hindered);

    /// <summary>How late each chunk is; chunks do not overtake, so a late lane is also a narrow one.</summary>
    public TimeSpan Delay { get; set; }

    public void Cut() => _cut ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Heal() => Interlocked.Exchange(ref _cut, null)?.SetResult();

    public Task WhenWholeAsync(CancellationToken over) => _cut?.Task.WaitAsync(over) ?? Task.CompletedTask;

    public async Task CopyAsync(Stream from, Stream to, CancellationToken over)
    {
        var chunk = new byte[ChunkBytes];
        while (await from.ReadAsync(chunk, over) is var read and > 0) await WriteAsync(to, chunk.AsMemory(0, read), over);
    }

    public async Task WriteAsync(Stream to, ReadOnlyMemory<byte> bytes, CancellationToken over)
    {
        if (_cut is not null || Delay > TimeSpan.Zero) Interlocked.Increment(ref _hindered);
        if (Delay > TimeSpan.Zero) await Task.Delay(Delay, over);
        await WhenWholeAsync(over);
        await to.WriteAsync(bytes, over);
    }
}
