using Akka.Actor;
using Akka.Event;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Telemetry;

/// <summary>
/// One line in the log for each change of the cluster that an administrator asks this node for: who, what, and the result. What comes over HTTP is asked for
/// within the node, and the HTTP server adds a line with its user.
/// </summary>
internal static class ChangeLog
{
    /// <param name="result">The answer that the sender gets.</param>
    public static void Add(ActorSystem system, ILoggingAdapter log, IActorRef sender, IWireMessage change, IWireMessage result)
    {
        if (change is PatchBucket patch && !patch.WasTried(result)) return;
        var from = sender.Path.Address;
        var outcome = result is AdminRefused refused ? $"refused: {refused.Reason}"
            : (change as AuditNote)?.Outcome ?? "done";
        if (from.HasLocalScope && !sender.Equals(system.DeadLetters)) Write("this process");
        else TransportCommands.Identify(system, from, Write);

        void Write(string? who) =>
            log.Log(LogLevel.InfoLevel, cause: null, new AuditMessage($"{who ?? from.ToString()}: {InWords(change)}: {outcome}"));
    }

    private static string InWords(IWireMessage change) => change switch
    {
        StageChange { Kind: ChangeKind.Replace } replace => $"replace {replace.Node} by {replace.By}",
        StageChange { Kind: ChangeKind.ForceRemove } remove => $"force-remove {remove.Node}",
        StageChange stage => $"{(stage.Kind == ChangeKind.Join ? "join" : "leave")} {stage.Node}",
        InitRequest init => init.FromCopies ? "init --from-copies" : "init",
        StageSplit => "split",
        CommitWhenPossible commit => $"{InWords(commit.Plan)} --when-possible",
        ClearChanges => "clear",
        AcceptLosses => "accept-losses",
        ForcedDiscard old => $"old-records --discard --yes {old.Bucket}".TrimEnd(),
        SetAsideOrder old => $"old-records --{(old.Restores ? "restore" : "discard")} {old.Bucket}".TrimEnd(),
        CommitPlan commit => $"commit {commit.PlanId:x16}",
        UpkeepRequest upkeep => upkeep.Compact ? "compact" : $"rate {upkeep.MoveRate} bytes/s",
        DrainRequest drain => drain.IsOn ? "drain" : "drain --off",
        LinkOrder link => $"link {link.Address}",
        UnlinkOrder unlink => $"unlink {unlink.Name}",
        GiveUpOrder lost => $"force-unlink {lost.Name}",
        MergeOrder => "sync --merge",
        ChangeGrants grants => $"{grants.Change}",
        AuditNote note => note.Command,
        LastBackup => "backup",
        SwitchLinearizable step => $"bucket {step.Bucket} (linearizable={step.Next})",
        StopLeaseRequest { Lease: { } lease } => $"can-stop {lease.Node} --lease",
        PatchBucket order => order.Patch.ToString(),
        _ => change.GetType().Name,
    };
}
