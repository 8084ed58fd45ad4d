namespace Dynamo.Cli.Bulk;

/// <summary>
/// Overwrites a file in place, but holds the first bytes back. An export without records fits into those, so the file's
/// former content is still intact when such an export ends.
/// </summary>
/// <param name="file">Opened without truncation. The caller disposes it.</param>
internal sealed class DeferredTruncation(FileStream file) : Stream
{
    private const int MaxHeldBytes = 4096;

    private List<byte>? _held = [];

    /// <summary>All that was written; null: the file has been truncated.</summary>
    public byte[]? Held => _held?.ToArray();

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Replaces the file's content with the held bytes, unless that has happened.</summary>
    public void Truncate()
    {
        if (Held is not { } held) return;
        _held = null;
        file.SetLength(0);
        file.Write(held);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (_held is not null && _held.Count + buffer.Length <= MaxHeldBytes)
        {
            _held.AddRange(buffer);
            return;
        }
        Truncate();
        file.Write(buffer);
    }

    public override void Flush() => file.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
