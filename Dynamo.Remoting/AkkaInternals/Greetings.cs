using System.Collections.Concurrent;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>
/// Makes Akka.Remote write to a client's new connection. Akka.Remote may keep the writer of the old connection and only
/// read from the new one, so the client's endpoint is dropped before each handshake. Thread-safe.
/// </summary>
internal sealed class Greetings(ActorSystem system)
{
    // After a pause, a node finds several handshakes of one client. The drop for the second handshake must not overtake
    // the endpoint of the first.
    private static readonly TimeSpan Spacing = TimeSpan.FromMilliseconds(100);
    private readonly ConcurrentDictionary<Address, bool> _recent = new();

    /// <param name="isOpen">Whether the connection still exists after a delay.</param>
    /// <param name="passOn">Gives the handshake to Akka.Remote. Called at once, or later on any thread.</param>
    public void Greet(Address guest, Func<bool> isOpen, Action passOn)
    {
        if (!_recent.TryAdd(guest, true))
        {
            system.Scheduler.Advanced.ScheduleOnce(Spacing, () =>
            {
                if (isOpen()) Greet(guest, isOpen, passOn);
            });
            return;
        }
        system.Scheduler.Advanced.ScheduleOnce(Spacing, () => _recent.TryRemove(guest, out _));
        TransportCommands.DropEndpoint(system, guest);
        passOn();
    }
}
