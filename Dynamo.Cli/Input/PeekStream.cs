namespace Dynamo.Cli.Input;

/// <summary>A forward-only stream with look-ahead, so that formats can be detected in pipes too.</summary>
internal class PeekStream(Stream inner) : Stream
{
    private Memory<byte> _ahead;
    private long _position;

    /// <summary>Called before each read. It may throw to enforce a limit.</summary>
    public Action? BeforeRead { get; set; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    /// <summary>Returns the next bytes without consuming them. Fewer are returned only at the end.</summary>
    public ReadOnlySpan<byte> Peek(int count)
    {
        if (_ahead.Length >= count) return _ahead.Span[..count];
        var buffer = new byte[count];
        _ahead.CopyTo(buffer);
        var read = ReadInner(buffer.AsSpan(_ahead.Length), atLeast: count - _ahead.Length);
        _ahead = buffer.AsMemory(0, _ahead.Length + read);
        return _ahead.Span;
    }

    public override int Read(byte[] buffer, int offset, int count)
    {
        BeforeRead?.Invoke();
        var read = Math.Min(count, _ahead.Length);
        _ahead.Span[..read].CopyTo(buffer.AsSpan(offset));
        _ahead = _ahead[read..];
        if (read == 0 && count > 0) read = ReadInner(buffer.AsSpan(offset, count), atLeast: 1);
        _position += read;
        return read;
    }

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    /// <returns>Less than was asked for only at the end.</returns>
    protected virtual int ReadInner(Span<byte> buffer, int atLeast) => inner.ReadAtLeast(buffer, atLeast, throwOnEndOfStream: false);

    protected override void Dispose(bool disposing)
    {
        if (disposing) inner.Dispose();
        base.Dispose(disposing);
    }
}
