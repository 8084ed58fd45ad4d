using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Access;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Backup;
using Dynamo.Core.Planning;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Serves an administrator's commands. They read or change the cluster state, so they run in the gossiper's turns.
/// </summary>
internal sealed class AdminCommands(
    IGossipNode node, OwnState own, OwnLifecycle life, Refusals refusals, DynamoSettings settings, IActorContext context)
{
    private readonly ReachChecks _reach = ReachChecks.Of(node, context.System, context.Self);
    private readonly AccessControl _access = AccessControl.Of(context.System);
    private readonly ILoggingAdapter _log = context.GetLogger();

    private DateTimeOffset Now => context.System.Scheduler.Now;

    private long WallMs => Now.ToUnixTimeMilliseconds();

    /// <returns>False: the message is not part of a command.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        // The administrator asks again, or asks another node.
        if (NeedsServingNode(message) && !life.IsServing) return true;
        switch (message)
        {
            case IWireMessage change when OperatorChanges.Includes(change): OnChange(change, sender); break;
            case LastBackup backup: OnLastBackup(backup, sender); break;
            case LastPoint point: OnLastPoint(point, sender); break;
            case EnforcementQuery: OnEnforcementQuery(sender); break;
            case RefusalQuery query: sender.Tell(new RefusalReport(refusals.Between(query.Node, query.At))); break;
            case ReachRequest request: _reach.Begin(request, sender, node.NowMs); break;
            case DialEnded ended: _reach.Dialled(ended); break;
            default: return false;
        }
        return true;
    }

    /// <summary>The pong may answer the ping of a <see cref="ReachRequest"/>.</summary>
    public void OnPong(Pong pong) => _reach.Answered(pong.From.Node, pong.Number);

    public void Tick() => _reach.Tick(node.NowMs);

    private static bool NeedsServingNode(object message) =>
        message is LastBackup or LastPoint || (message is IWireMessage change && OperatorChanges.Includes(change));

    private void OnChange(IWireMessage change, IActorRef sender)
    {
        var (state, response) = OperatorChanges.Apply(own.View, own.Self, settings, change, Now);
        own.Change(state);
        ChangeLog.Add(context.System, _log, sender, change, response);
        sender.Tell(response);
    }

    private void OnLastBackup(LastBackup backup, IActorRef sender)
    {
        var nowMs = WallMs;
        if (backup.AgeMs is { } ageMs && own.Id is not null)
        {
            own.Change(BackupAge.OfBackups.Note(own.State, ageMs, nowMs));
            ChangeLog.Add(context.System, _log, sender, backup, backup);
        }
        sender.Tell(new LastBackup(BackupAge.OfBackups.In(own.State, nowMs)));
    }

    // It comes once a minute, which would crowd the audit log.
    private void OnLastPoint(LastPoint point, IActorRef sender)
    {
        if (point.AgeMs is { } ageMs && own.Id is not null) own.Change(BackupAge.OfPoints.Note(own.State, ageMs, WallMs));
        sender.Tell(new LastPoint(BackupAge.OfPoints.In(own.State, WallMs)));
    }

    private void OnEnforcementQuery(IActorRef sender)
    {
        var warnings = AccessWarnings.ForCommands(context.System, own.State, settings.Cluster.Name);
        sender.Tell(new Enforcement(_access.Policy.Hash, [.. warnings]));
    }
}
