using Dynamo.Client;

namespace Dynamo.Simulation.Tests.World;

/// <summary>The client of an application that its operator restarts after each rebuild, as the manual says.</summary>
internal sealed class RestartedClient(SimCluster cluster, string name, bool resendsPuts)
{
    private DynamoClient _client = cluster.Client(name, resendsPuts);
    private int _restarts;

    public DynamoClient Current
    {
        get
        {
            if (IsRebuilt) _client = cluster.Client($"{name}-{++_restarts}", resendsPuts);
            return _client;
        }
    }

    private bool IsRebuilt
    {
        get
        {
            if (_client.State is not { Ring.To.IsNone: false } known) return false;
            var running = cluster.Members.Where(node => node.Process.IsAlive && node.ClusterId is not null).ToArray();
            return running.Length > 0 && running.All(node => node.State.Header.FoundingId != known.Header.FoundingId);
        }
    }
}
