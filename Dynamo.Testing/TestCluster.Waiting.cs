using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;

namespace Dynamo.Testing;

// Each check returns what is still in the way, or null.
public sealed partial class TestCluster
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    private DynamoAdmin AdminAt(NodeId node) => DynamoAdmin.In(SystemOf(node));

    private bool IsCut(NodeId from, NodeId to) => _network.IsCut(AddressOf(from).Port, AddressOf(to).Port);

    private async Task AwaitAsync(Func<Task<string?>> check)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(PollInterval))
        {
            string? obstacle;
            try
            {
                obstacle = await check();
            }
            catch (DynamoUnavailableException e)
            {
                obstacle = e.Message;
            }
            if (obstacle is null) return;
            if (clock.Elapsed > _options.Timeout)
                throw new TimeoutException($"after {_options.Timeout.TotalSeconds:0.###}s, {obstacle}");
        }
    }

    private async Task CommitAsync(NodeId contact)
    {
        var plan = await AdminAt(contact).PlanAsync(AddressOf(contact), _options.Timeout);
        await AdminAt(contact).SubmitAsync(AddressOf(contact), plan, _options.Timeout);
    }

    // The root actor responds only after it has started its children.
    private async Task<string?> NotStartedAsync(NodeId node) =>
        SystemOf(node).WhenTerminated.IsCompleted ? $"{node} has stopped by itself"
        : await AdminAt(node).TryStatusAsync(AddressOf(node), AskTimeout) is null ? $"{node} does not respond" : null;

    private async Task<string?> WrongViewAsync()
    {
        foreach (var node in _systems.Keys)
        {
            if (await NotStartedAsync(node) is { } obstacle) return obstacle;
            var view = await AdminAt(node).ClusterAsync(AddressOf(node), AskTimeout);
            if (view.Ring is not { Epoch: > 0, IsSettled: true } || view.Ring.NodeCount != Nodes.Count)
                return $"the ring of {node} is not settled";
            foreach (var peer in Nodes)
            {
                var seemsUp = view.Find(peer)?.Address == AddressOf(peer) && !view.Unreachable.Contains(peer);
                if (seemsUp == IsCut(node, peer)) return $"{node} considers {peer} {(seemsUp ? "up" : "down")}";
            }
        }
        return null;
    }

    private async Task<string?> DivergenceAsync()
    {
        if (Nodes.Sum(node => EngineOf(node).Figures.Hints) is > 0 and var hints) return $"{hints} hints are pending";
        var found = await AdminAt(Nodes[0]).VerifyAsync(AddressOf(Nodes[0]), AskTimeout);
        return found is { IsClean: true, Hints: 0 } ? null
            : $"{found.Differing} keys differ, {found.Hints} hints are pending, {found.Silent.Count} nodes are silent";
    }
}
