namespace Dynamo.Remoting;

/// <summary>A client's message whose bytes count against the <see cref="InFlightBudget"/> while it is in a mailbox.</summary>
internal interface ICountedMessage
{
    /// <summary>Null unless the message came in a large frame. The actor that takes the message disposes it.</summary>
    QueuedFrame? Frame { set; }
}

/// <summary>
/// Counts a large frame from its delivery until an actor takes it. Otherwise the connections would keep reading while
/// that actor is behind.
/// </summary>
internal sealed class QueuedFrame : IDisposable
{
    /// <summary>Frees the bytes of a message that nobody takes, such as one that was sent to the wrong actor.</summary>
    private static readonly TimeSpan Expiry = TimeSpan.FromSeconds(10);

    private readonly InFlightBudget.Lease _lease;
    private readonly ITimer _expiry;

    public QueuedFrame(InFlightBudget budget, int bytes, TimeProvider time)
    {
        _lease = budget.Open();
        _lease.Add(bytes);
        _expiry = time.CreateTimer(_ => _lease.Dispose(), null, Expiry, Timeout.InfiniteTimeSpan);
    }

    public void Dispose()
    {
        _expiry.Dispose();
        _lease.Dispose();
    }
}
