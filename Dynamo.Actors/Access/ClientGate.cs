using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Dispatch.SysMsg;
using Akka.Event;
using Dynamo.Core.Access;
using Dynamo.Core.Errors;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Access;

/// <summary>Enforces the grants on one connection, before any actor sees a request and so before it is relayed.</summary>
internal sealed class ClientGate(ActorSystem system, CertificateHolder holder) : IMessageGate
{
    // A refusal is longer than its request.
    private const int RefusalsPerMessage = 1000;

    private readonly AccessControl _access = AccessControl.Of(system);
    private readonly string _credential = Credentials.OfCertificate(holder.Issuer, holder.Name);
    private bool _hasLogged;

    public bool IsConfined => Rights is not null;

    private Rights? Rights => holder.IsAdmin ? null : _access.Policy.RightsOf(_credential);

    public (object? Admitted, IReadOnlyList<object> Refusals) Admit(object request)
    {
        if (request is ClientBatch batch) return Admit(batch, Rights);
        if (Rights is not { } rights || IsDiscovery(request) || MessageRights.WhyNot(request, rights) is not { } reason)
            return (request, []);
        Record(requests: 1, refused: 1, reason);
        return (null, [new AdminRefused(reason)]);
    }

    public object Redact(object response) => Rights is { } rights ? MessageRights.Redact(response, rights) : response;

    // The messages by which Akka's ClusterClient finds a receptionist and asks it for the directory.
    private static bool IsDiscovery(object message) => ((message as ActorSelectionMessage)?.Message ?? message)
        is IClusterClientMessage or Identify or Watch or Unwatch
        or Akka.Cluster.Tools.PublishSubscribe.Send { Message: DirectoryRequest };

    private (object?, IReadOnlyList<object>) Admit(ClientBatch batch, Rights? rights)
    {
        List<RequestFailed>? refused = null;
        var admitted = rights is null ? batch.Requests : batch.Requests.RemoveAll(request =>
        {
            if (MessageRights.WhyNot(request, rights) is not { } reason) return false;
            (refused ??= []).Add(RequestFailed.Of(request.Id, new(reason, "bucket", Code: FailureCodes.Forbidden)));
            return true;
        });
        Record(batch.Requests.Length, refused?.Count ?? 0, refused?[0].Reason);
        if (refused is null) return (batch, []);
        return (admitted.IsEmpty ? null : new ClientBatch(admitted),
            [.. refused.Chunk(RefusalsPerMessage).Select(some => new ClientReplies([.. some], _access.StateHash))]);
    }

    private void Record(int requests, int refused, string? reason)
    {
        _access.Top.AddCaller(_credential, requests, refused, system.Scheduler.MonotonicClock);
        if (reason is null || _hasLogged) return;
        _hasLogged = true;
        new BusLogging(system.EventStream, "grants", typeof(ClientGate), system.Settings.LogFormatter)
            .Warning("refused a request: {0}", reason);
    }
}
