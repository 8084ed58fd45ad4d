using Akka.Actor;
using Dynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Proxy;

/// <summary>A proxy's part in the move to a renewed certificate: it keeps calls away from the node whose turn it is.</summary>
internal sealed class CertificateRenewal(ActorSystem system, ClusterAccess cluster, Attempts attempts, DynamoClientOptions options)
{
    private readonly Reconnects? _reconnects = Reconnects.Of(system);
    private readonly ILogger _logger = options.Loggers.CreateLogger("Dynamo.Client");

    /// <summary>New calls must wait for a moment, because no other node could take them.</summary>
    public bool HoldsCalls { get; private set; }

    /// <summary>Call it often.</summary>
    public void Tick(TimeSpan now)
    {
        if (_reconnects is null) return;
        var router = cluster.Router;
        var turn = _reconnects.Step(this, IsMember, IsBusy, _logger, now);
        router.Avoided = null;
        HoldsCalls = false;
        if (turn is not var (address, since, isClosed) || router.NodeAt(address) is not { } node) return;

        // A message makes Akka.Remote dial.
        if (isClosed) cluster.Ask(address);
        if (router.State!.Present.Any(other => other.Id != node && router.Reach.Answers(other.Id))) router.Avoided = node;
        // The queue gives up on a call after half of its timeout.
        else HoldsCalls = now - since < options.Timeout / 3;
    }

    public void Stop() => _reconnects?.Remove(this);

    private bool IsMember(NodeAddress address) => cluster.Router.NodeAt(address) is not null;

    private bool IsBusy(NodeAddress address) =>
        cluster.Router.NodeAt(address) is { } node && attempts.Open.Values.Any(attempt => attempt.Node == node);
}
