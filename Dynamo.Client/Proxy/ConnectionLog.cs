using Dynamo.Core.Calls;
using Dynamo.Core.Identity;
using Dynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Proxy;

/// <summary>Logs what changes for a client: the cluster that it found, a new ring, nodes that stop to answer it and answer again.</summary>
internal sealed partial class ConnectionLog(ILogger logger)
{
    private readonly HashSet<NodeId> _silent = [];
    private long? _epoch;

    /// <summary>Call it often.</summary>
    public void Look(Router router)
    {
        if (router.State is not { } state) return;
        if (state.Ring.Epoch != _epoch)
        {
            if (_epoch is null) Found(state.Members.Count, state.Ring.Epoch);
            else RingChanged(state.Ring.Epoch);
            _epoch = state.Ring.Epoch;
        }
        foreach (var member in state.Present)
        {
            var isSilent = !router.Reach.Answers(member.Id) && router.Reach.Failures(member.Id) > 0;
            if (isSilent && _silent.Add(member.Id)) Silent(member.Id, member.Address.ToString());
            else if (!isSilent && _silent.Remove(member.Id)) Back(member.Id);
        }
    }

    [LoggerMessage(5, LogLevel.Error,
        "Nodes of two clusters respond: this client stays with {Used}, and ignores {Ignored}. Check its contacts")]
    public partial void TwoClusters(ClusterSighting used, ClusterSighting ignored);

    [LoggerMessage(6, LogLevel.Error, "This client uses no cluster, because {Conflict}")]
    public partial void NoCluster(string conflict);

    [LoggerMessage(1, LogLevel.Information, "Connected to a cluster of {Members} members, ring epoch {Epoch}")]
    private partial void Found(int members, long epoch);

    [LoggerMessage(2, LogLevel.Information, "The ring has changed: epoch {Epoch}")]
    private partial void RingChanged(long epoch);

    [LoggerMessage(3, LogLevel.Warning, "Node {Node} at {Address} is unavailable: requests go to other nodes")]
    private partial void Silent(NodeId node, string address);

    [LoggerMessage(4, LogLevel.Information, "Node {Node} is available again")]
    private partial void Back(NodeId node);
}
