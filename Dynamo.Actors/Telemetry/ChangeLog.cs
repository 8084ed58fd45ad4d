using Akka.Actor;
using Akka.Event;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Telemetry;

/// <summary>
/// One line in the log for each change of the cluster that an administrator asks this node for: who, what, and the result. What comes over HTTP is asked for
/// within the node, and the HTTP server logs it with its user.
/// </summary>
internal static class ChangeLog
{
    /// <param name="result">The answer that the sender gets.</param>
    public static void Add(ActorSystem system, ILoggingAdapter log, IActorRef sender, IWireMessage change, IWireMessage result)
    {
        var from = sender.Path.Address;
        if (from.HasLocalScope && !sender.Equals(system.DeadLetters)) return;
        var (what, outcome) = (InWords(change), result is AdminRefused refused ? $"refused: {refused.Reason}" : "done");
        TransportCommands.Identify(
            system, from, who => log.Info("{0}: {1}: {2}", who ?? from.ToString(), what, outcome));
    }

    private static string InWords(IWireMessage change) => change switch
    {
        StageChange { Kind: ChangeKind.Replace } replace => $"replace {replace.Node} by {replace.By}",
        StageChange { Kind: ChangeKind.ForceRemove } remove => $"force-remove {remove.Node}",
        StageChange stage => $"{(stage.Kind == ChangeKind.Join ? "join" : "leave")} {stage.Node}",
        ClearChanges => "clear",
        AcceptLosses => "accept-losses",
        CommitPlan commit => $"commit {commit.PlanId:x16}",
        SetBucket set => InWords(set.Bucket, set.Options),
        SetStaleReads set => $"bucket {set.Bucket} (allow-stale={(set.IsAllowed ? "on" : "off")})",
        SetFeed set => $"bucket {set.Bucket} (feed={(set.RetentionMs == 0 ? "off" : $"{set.RetentionMs}ms")})",
        UpkeepRequest upkeep => upkeep.Compact ? "compact" : $"rate {upkeep.MoveRate} bytes/s",
        DrainRequest drain => drain.IsOn ? "drain" : "drain --off",
        LinkOrder link => $"link {link.Address}",
        UnlinkOrder unlink => $"unlink {unlink.Name}",
        GiveUpOrder lost => $"force-unlink {lost.Name}",
        MergeOrder => "sync --merge",
        ScopeOrder scope => $"bucket {scope.Bucket} (datacenters={string.Join(',', scope.Names.DefaultIfEmpty("all"))})",
        _ => change.GetType().Name,
    };

    private static string InWords(string bucket, BucketOptions to) =>
        $"bucket {bucket} (n={to.Quorum.N} r={to.Quorum.R} w={to.Quorum.W} pr={to.Quorum.PR} pw={to.Quorum.PW} dw={to.Quorum.DW} conflicts={ConflictWords.Of(to.Conflicts)} ttl={to.TtlMs}ms)";
}
