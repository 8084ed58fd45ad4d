using Dynamo.Http.Answers;
using Dynamo.Remoting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Dynamo.Http.Memory;

/// <summary>Gives each request its <see cref="RequestMemory"/>, and counts its headers, buffered body and response.</summary>
/// <param name="maxWait">The longest wait for room.</param>
internal sealed class MemoryGuard(InFlightBudget budget, TimeSpan maxWait)
{
    /// <summary>Bytes that Kestrel reads ahead from a socket.</summary>
    public const int SocketBufferBytes = 64 << 10;

    // The objects of a request, and a small response.
    private const int RequestBytes = 4 << 10;

    // ASP.NET Core builds and buffers the whole document, and writes it in small pieces.
    private const int OpenApiBytes = 2 << 20;

    // Bytes of a body that HTTP/2 lets a client send before the route reads them. The maximum is Kestrel's default.
    private readonly int _streamWindow = (int)Math.Clamp(budget.Limit / 512, SocketBufferBytes, 768 << 10);

    /// <summary>
    /// Kestrel renews the connection's window only once half of it has been read. So streams that wait for room must hold less
    /// than half, or a stream that has room would stall.
    /// </summary>
    public void SetWindows(Http2Limits limits) =>
        (limits.InitialStreamWindowSize, limits.InitialConnectionWindowSize) =
            (_streamWindow, 2 * _streamWindow * (limits.MaxStreamsPerConnection + 1));

    public RequestDelegate Guarding(RequestDelegate next) => http =>
        http.Request.Path.StartsWithSegments("/health", StringComparison.Ordinal) ? next(http) : GuardAsync(http, next);

    private async Task GuardAsync(HttpContext http, RequestDelegate next)
    {
        using var memory = new RequestMemory(budget.Open(), maxWait, http.RequestAborted);
        if (!memory.Lease.TryAdmit(BytesOnArrival(http)))
        {
            await Answer.ProblemAsync(http, RequestMemory.NoRoom);
            return;
        }
        var body = http.Response.Body;
        http.Features.Set(memory);
        http.Response.Body = new CountedResponse(http, body, memory);
        try
        {
            if (http.Request.Path.StartsWithSegments("/openapi", StringComparison.OrdinalIgnoreCase))
                await memory.ReserveAsync(OpenApiBytes);
            await next(http);
        }
        catch (OperationCanceledException) when (memory.Evicted.IsCancellationRequested)
        {
            throw RequestMemory.Refusal;
        }
        finally
        {
            http.Response.Body = body;
        }
    }

    private static long HeadBytes(HttpRequest request)
    {
        var chars = (request.Path.Value?.Length ?? 0) + (request.QueryString.Value?.Length ?? 0);
        foreach (var (name, values) in request.Headers)
            foreach (var value in values) chars += name.Length + (value?.Length ?? 0);
        return RequestBytes + (sizeof(char) * chars);
    }

    private long BytesOnArrival(HttpContext http)
    {
        var request = http.Request;
        var hasBody = http.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody ?? false;
        var window = HttpProtocol.IsHttp2(request.Protocol) ? _streamWindow : SocketBufferBytes;
        return HeadBytes(request) + (hasBody ? Math.Min(request.ContentLength ?? window, window) : 0);
    }
}
