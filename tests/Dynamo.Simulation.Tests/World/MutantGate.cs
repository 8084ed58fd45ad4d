using Akka.Actor;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the enforcement of grants.</summary>
internal sealed class MutantGate(IMessageGate real, WireMutation mutation) : IMessageGate
{
    public bool IsConfined => real.IsConfined;

    public static void Install(ActorSystem node, WireMutation mutation)
    {
        var open = MessageGates.Of(node).Open!;
        MessageGates.Of(node).Open = holder => new MutantGate(open(holder), mutation);
    }

    public (object? Admitted, IReadOnlyList<object> Refusals) Admit(object request)
    {
        var (admitted, refusals) = real.Admit(request);
        return (mutation == WireMutation.RefusedRequestsRun && request is ClientBatch ? request : admitted, refusals);
    }

    public object Redact(object response) => mutation == WireMutation.ResponsesNotRedacted ? response : real.Redact(response);
}
