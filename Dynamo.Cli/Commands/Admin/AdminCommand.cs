using System.CommandLine;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin`: the commands of an administrator.</summary>
internal static class AdminCommand
{
    public static Command Create() => new("admin", "Inspects the cluster, changes membership and buckets, and runs backups.")
    {
        InitCommand.Create(),
        PingCommand.Create(), StatusCommand.Create(), RingCommand.Create(), TransfersCommand.Create(), HintsCommand.Create(), VerifyCommand.Create(),
        BucketCommand.Create(), JoinCommand.Create(), LeaveCommand.Create(), ReplaceCommand.Create(), ForceRemoveCommand.Create(), PlanCommand.Create(),
        CommitCommand.Create(), ClearCommand.Create(), DrainCommand.Create(), BackupCommand.Create(), RestoreCommand.Create(),
        UndoCommand.Create(),
        SalvageCommand.Create(), IndexCommands.Index(), IndexCommands.Drop(),
        StoreCommands.Buckets(), DropBucketCommand.Create(), StoreCommands.Compact(), StoreCommands.Rate(),
        StoreCommands.AcceptLosses(), OldRecordsCommand.Make(), LinkCommands.Link(), LinkCommands.Sync(),
        LinkCommands.Unlink(),
        LinkCommands.ForceUnlink(), CanStopCommand.Create(), ReadyCommand.Create(), SplitCommand.Create(),
        GrantCommands.Give(), GrantCommands.Revoke(), GrantCommands.List(), TopCommand.Create(),
    };
}
