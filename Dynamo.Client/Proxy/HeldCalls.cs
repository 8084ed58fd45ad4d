using Dynamo.Core.Calls;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <param name="Call">The call.</param>
/// <param name="Step">The attempt that waits.</param>
/// <param name="Check">The request that the node has been sent instead.</param>
internal sealed record HeldCall(Call Call, CallStep.Send Step, DirectoryRequest Check);

/// <summary>Calls whose node must first show, on a new connection, that it belongs to the client's cluster.</summary>
internal sealed class HeldCalls
{
    private readonly List<HeldCall> _held = [];

    /// <summary>Calls that wait for one node share one check.</summary>
    public void Add(Call call, CallStep.Send step, Func<NodeId, DirectoryRequest> check)
    {
        var earlier = _held.FindLast(other => other.Step.Node == step.Node);
        _held.Add(new(call, step, earlier?.Check ?? check(step.Node)));
    }

    /// <summary>Takes the calls that pass a filter, and forgets those that another node has answered.</summary>
    public IReadOnlyList<HeldCall> Take(Predicate<HeldCall> filter)
    {
        if (_held.Count == 0) return [];
        _held.RemoveAll(held => !held.Call.IsInFlight);
        var taken = _held.FindAll(filter);
        _held.RemoveAll(filter);
        return taken;
    }
}
