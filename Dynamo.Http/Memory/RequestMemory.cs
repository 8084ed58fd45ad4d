using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Remoting;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Memory;

/// <summary>One request's part of the node's <see cref="InFlightBudget"/>. It is released when the request ends.</summary>
/// <param name="maxWait">The longest wait for room.</param>
internal sealed class RequestMemory(InFlightBudget.Lease lease, TimeSpan maxWait, CancellationToken aborted) : IDisposable
{
    private static readonly InFlightBudget Unlimited = new(TimeProvider.System);

    // Never disposed: it has no timer, and an eviction may come just after the request has ended.
    private readonly CancellationTokenSource _evicted = new();

    public InFlightBudget.Lease Lease => lease;

    /// <summary>Pass it to reads and writes that wait for the peer.</summary>
    public CancellationToken Evicted => _evicted.Token;

    public static Problem NoRoom { get; } = Problem.Of(StatusCodes.Status429TooManyRequests, InFlightBudget.Refusal);

    public static ProblemException Refusal => new(NoRoom);

    /// <summary>Health checks have no limit.</summary>
    public static RequestMemory Of(HttpContext http) =>
        http.Features.Get<RequestMemory>() ?? new(Unlimited.Open(), TimeSpan.Zero, default);

    /// <exception cref="ProblemException">There was no room in time.</exception>
    public async ValueTask ReserveAsync(long bytes)
    {
        if (!await TryReserveAsync(bytes)) throw Refusal;
    }

    public ValueTask<bool> TryReserveAsync(long bytes, bool waits = true)
    {
        var reserving = lease.ReserveAsync(bytes, waits ? maxWait : TimeSpan.Zero);
        return reserving.IsCompleted ? reserving : new(reserving.AsTask().WaitAsync(aborted));
    }

    /// <returns>The bytes read: fewer than fit only at the end of the body.</returns>
    public async ValueTask<int> ReadAsync(Stream body, Memory<byte> buffer)
    {
        var length = 0;
        using (AwaitPeer())
        {
            while (length < buffer.Length && await body.ReadAsync(buffer[length..], Evicted) is > 0 and var read)
            {
                length += read;
                lease.Progressed(read);
            }
        }
        // An eviction that overlaps the last read must not refuse the request after its write.
        return lease.IsEvicted ? throw Refusal : length;
    }

    /// <inheritdoc cref="InFlightBudget.Lease.AwaitPeer" path="/summary"/>
    public InFlightBudget.PeerWait AwaitPeer() => lease.AwaitPeer(Evict);

    public void Evict() => _evicted.Cancel();

    public void Dispose() => lease.Dispose();
}
