using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.Client.Serialization;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Actors.Receptionist;

/// <summary>
/// Serves Akka.Cluster.Tools' stock ClusterClient at /system/receptionist. The stock receptionist needs Akka.Cluster's membership, so this
/// one speaks the same protocol over the project's own: the contacts are the members believed up, and a client's question for the directory
/// goes to this node's actor at the path that it names (docs/decisions/akka.md). <see cref="Reception"/> starts it.
/// </summary>
internal sealed class ReceptionistActor : UntypedActor
{
    private readonly ClusterClientMessageSerializer _messages;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ClusterView? _view;
    private ulong _stateHash;

    public ReceptionistActor() => _messages = new ClusterClientMessageSerializer((ExtendedActorSystem)Context.System);

    public static Props Props() => Akka.Actor.Props.Create(() => new ReceptionistActor());

    // A system actor is restarted by its own guardian, so the node learns of it here, and sends the current view.
    protected override void PostRestart(Exception reason)
    {
        base.PostRestart(reason);
        Context.ActorSelection($"/user/{NodePaths.Root}").Tell(new ReceptionistRestarted(reason), Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            // A rejected node that knows no other member has no directory, so the client must choose another contact.
            case IClusterClientMessage when _view is { IsInDoubt: true, State.Members.Count: 1 }: break;
            case IClusterClientMessage client: OnClient(client); break;
            case Send send: Deliver(send.Path, send.Message); break;
            case SendToAll send: Deliver(send.Path, send.Message); break;
            case ViewChanged changed: (_view, _stateHash) = (changed.View, changed.StateHash); break;
            case DeadLetter { Message: ClientBatch batch, Sender: var client }: Refuse(batch, client); break;
            case DeadLetter: break;
            default: Unhandled(message); break;
        }
    }

    // The actor system of a node that stops or starts is up for a moment without its coordinator. A put that met nobody then would be unanswered, and its client
    // would have to believe that it may have taken effect.
    private void Refuse(ClientBatch batch, IActorRef client)
    {
        batch.Frame?.Dispose();
        var reason = $"node {_view?.Self.Name ?? "here"} is stopping or starting";
        var refusals = batch.Requests.Select(request => new RequestFailed(request.Id, FailureKind.WrongNode, reason));
        client.Tell(new ClientReplies([.. refusals], _stateHash));
    }

    // The protocol's message types are internal to the package; their manifests and binary formats are its public contract.
    private void OnClient(IClusterClientMessage message)
    {
        switch (_messages.Manifest(message))
        {
            case "B": Sender.Tell(_messages.FromBinary(Contacts(), "A")); break;
            case "C": Sender.Tell(_messages.FromBinary([], "D")); break;
            default: Unhandled(message); break;
        }
    }

    // Contacts { repeated string path = 1 }
    private byte[] Contacts()
    {
        using var stream = new MemoryStream();
        var own = ((ExtendedActorSystem)Context.System).Provider.DefaultAddress;
        foreach (var path in Addresses(own).Select(a => new RootActorPath(a) / "system" / NodePaths.Receptionist))
        {
            var bytes = System.Text.Encoding.UTF8.GetBytes(path.ToString());
            stream.WriteByte(0x0a);
            WriteLength(stream, bytes.Length);
            stream.Write(bytes);
        }
        return stream.ToArray();
    }

    private IEnumerable<Address> Addresses(Address own)
    {
        if (_view is null) return [own];
        return _view.State.Present.Where(m => _view.IsHealthy(m.Id)).Select(m => own.WithHost(m.Address.UriHost()).WithPort(m.Address.Port));
    }

    private static void WriteLength(MemoryStream stream, int length)
    {
        for (; length >= 0x80; length >>= 7) stream.WriteByte((byte)(length | 0x80));
        stream.WriteByte((byte)length);
    }

    private void Deliver(string path, object message)
    {
        // The connection has judged the envelope by the sender's role, and not what is in it: so only what every client may ask comes through here.
        if (path.StartsWith($"/user/{NodePaths.Root}/", StringComparison.Ordinal) && message is DirectoryRequest)
        {
            Context.ActorSelection(path).Tell(message, Sender);
            return;
        }
        _log.Warning("refused a client's {0} from {1} to {2}: only the directory is open to clients here", message.GetType().Name, Sender.Path.Address, path);
        Sender.Tell(new AdminRefused($"{message.GetType().Name} to {path}: the receptionist forwards only directory requests"));
    }
}
