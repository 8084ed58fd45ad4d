using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>A management command of the transport: who is the system that has connected itself from an address? For the log.</summary>
/// <param name="address">As the system names itself.</param>
/// <param name="answer">
/// Called once, with the name (CN) of the certificate that it has shown, or "anyone", and the address of its socket: "ops at 10.0.0.5". Null: it has no connection.
/// </param>
internal sealed class WhoIs(Address address, Action<string?> answer)
{
    public Address Address => address;

    public void Answer(string? who) => answer(who);
}
