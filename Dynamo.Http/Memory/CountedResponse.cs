using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Memory;

/// <summary>
/// A response body that counts what is written against the request's memory. It passes a large write on in pieces, because
/// Kestrel copies all that it is given.
/// </summary>
internal sealed class CountedResponse(HttpContext http, Stream body, RequestMemory memory) : Stream
{
    private const int PieceBytes = 64 << 10;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    // Other methods have had their effect by now, and metrics matter most under overload.
    private bool MayRefuse => !http.Response.HasStarted && HttpMethods.IsGet(http.Request.Method) && http.Request.Path != "/metrics";

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.Length - memory.Lease.Bytes is > 0 and var uncounted) await CountAsync(uncounted);
        var peerWait = default(Remoting.InFlightBudget.PeerWait?);
        try
        {
            do
            {
                cancellationToken.ThrowIfCancellationRequested();
                var piece = buffer[..Math.Min(buffer.Length, PieceBytes)];
                buffer = buffer[piece.Length..];
                var writing = body.WriteAsync(piece, memory.Evicted);
                if (!writing.IsCompleted) peerWait ??= memory.AwaitPeer();
                using var cancelling = writing.IsCompleted ? default : cancellationToken.Register(memory.Evict);
                await writing;
                memory.Lease.Progressed(piece.Length);
            }
            while (!buffer.IsEmpty);
        }
        finally
        {
            peerWait?.Dispose();
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => body.FlushAsync(cancellationToken);

    public override void Flush() => body.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    private async ValueTask CountAsync(long bytes)
    {
        if (!MayRefuse) memory.Lease.Add(bytes);
        else if (!await memory.TryReserveAsync(bytes))
        {
            // These describe the body that is not sent.
            (http.Response.Headers.ETag, http.Response.Headers.ContentEncoding) = (default, default);
            throw RequestMemory.Refusal;
        }
    }
}
