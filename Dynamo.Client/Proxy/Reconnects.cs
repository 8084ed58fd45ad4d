using System.Runtime.CompilerServices;
using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Remoting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Carries out the <see cref="CertificateMove"/> of an actor system. Its proxies share their connections, so one is closed
/// only when all of them have released it. Thread-safe.
/// </summary>
internal sealed partial class Reconnects(ActorSystem system, CertificatesInUse certificates)
{
    private static readonly ConditionalWeakTable<CertificatesInUse, Reconnects> BySystem = [];
    private readonly Lock _lock = new();
    private readonly CertificateMove _move = new();
    private readonly HashSet<object> _proxies = [];
    private readonly HashSet<object> _released = [];
    private readonly Dictionary<NodeAddress, TimeSpan> _movedAt = [];
    private Task<bool> _isAccepted = Task.FromResult(false);

    /// <summary>Null: the system has no TLS.</summary>
    public static Reconnects? Of(ActorSystem system) =>
        CertificatesInUse.Of(system) is { } certificates
            ? BySystem.GetValue(certificates, _ => new Reconnects(system, certificates)) : null;

    public void Remove(object proxy)
    {
        lock (_lock) _proxies.Remove(proxy);
    }

    /// <summary>Whether a new connection may have lost a message that no proxy sent, such as a feed's long poll.</summary>
    public bool HasMovedSince(NodeAddress node, TimeSpan time)
    {
        lock (_lock) return _movedAt.GetValueOrDefault(node, TimeSpan.MinValue) >= time;
    }

    /// <summary>Advances the move, given where a proxy's cluster has members and where it has calls in flight.</summary>
    /// <returns>Null: no node is to be avoided.</returns>
    public (NodeAddress Node, TimeSpan Since, bool IsClosed)? Step(
        object proxy, Func<NodeAddress, bool> isMember, Func<NodeAddress, bool> isBusy, ILogger logger, TimeSpan now)
    {
        // A node keeps its connections, which also carry its replication.
        if (MessageGates.Of(system).Open is not null) return null;
        var own = certificates.Tls.Chain();
        var outdated = certificates.Connections.Where(connection => connection.DialledWith is { } shown && shown != own);
        lock (_lock)
        {
            _proxies.Add(proxy);
            _move.TimePassed(now);
            if (_move.Phase == MovePhase.Dialling && certificates.Connections.Any(c => IsToNode(c) && c.IsAccepted))
            {
                Moved(logger, _move.Node);
                _movedAt[_move.Node] = now;
                _move.Advance(now);
            }
            if (_move.TryBegin(outdated.Select(AddressOf).Where(isMember), now)) StartCheck();
            if (_move.Phase == MovePhase.Checking && _isAccepted.IsCompleted) EndCheck(logger, now);
            if (_move.Phase == MovePhase.Draining && IsReleased(proxy, isBusy(_move.Node)))
            {
                foreach (var connection in outdated.Where(IsToNode)) connection.Leave();
                _move.Advance(now);
            }
            return _move.AvoidedSince is { } since ? (_move.Node, since, _move.Phase == MovePhase.Dialling) : null;
        }
    }

    private static NodeAddress AddressOf(ITlsConnection connection) =>
        new(connection.RemoteAddress.Host, connection.RemoteAddress.Port ?? 0);

    private bool IsToNode(ITlsConnection connection) => AddressOf(connection) == _move.Node;

    private void StartCheck()
    {
        var result = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _isAccepted = result.Task;
        _released.Clear();
        TransportCommands.CheckDial(system, NodePaths.AddressOf(system, _move.Node), result.SetResult);
    }

    private void EndCheck(ILogger logger, TimeSpan now)
    {
        if (_isAccepted.GetAwaiter().GetResult())
        {
            _move.Advance(now);
            return;
        }
        Refused(logger, _move.Node);
        _move.Fail(now);
    }

    private bool IsReleased(object proxy, bool isBusy)
    {
        if (isBusy) _released.Remove(proxy);
        else _released.Add(proxy);
        return _released.IsSupersetOf(_proxies);
    }

    [LoggerMessage(7, LogLevel.Information, "Reconnected to {Address} with the new certificate")]
    private static partial void Moved(ILogger logger, NodeAddress address);

    [LoggerMessage(6, LogLevel.Warning,
        "Cannot connect to {Address} with the new certificate, and keeping the old connection: see that node's log")]
    private static partial void Refused(ILogger logger, NodeAddress address);
}
