using Dynamo.Backup;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin backup --prune`, and the report of any pruning.</summary>
internal static class BackupPruning
{
    /// <param name="keep">Null: no complete backup is removed.</param>
    /// <param name="cluster">Null: the only one in the target.</param>
    public static async Task<int> RunAsync(
        AdminCall call, IBackupTarget target, Retention? keep, string? cluster, bool acceptsShrinkage)
    {
        // A mistyped path must not pass for a pruned target.
        if (await new BackupCatalog(target).NamesWithDoubtsAsync(call.Cancellation) is []
            && (await target.ListAsync(BackupCatalog.Parts, call.Cancellation)).Count == 0)
            throw new FailedException("there is no backup in the target");
        var pruning = new OldBackups(target, call.Cancellation) { AcceptsShrinkage = acceptsShrinkage, KeepsFor = keep?.Age ?? default };
        var removal = await pruning.RemoveAsync(Choose, keep?.Count ?? int.MaxValue, spared: null);
        Print(call, removal ?? new([], 0), isInUse: removal is null);
        return removal is null ? ExitCodes.Failed : ExitCodes.Done;

        string Choose(string[] all) => cluster is not null && all.Contains(cluster) ? cluster
            : cluster is null && (keep is null || all.Length < 2) ? (all is [var only] ? only : "")
            : throw new UsageException($"the target has backups of {string.Join(", ", all)}: name one with --cluster");
    }

    public static void Print(AdminCall call, Removal removal, bool isInUse)
    {
        foreach (var warning in removal.Warnings) LiveLine.Warn($"warning: {warning}");
        if (removal.Unowned.Count > 0)
        {
            LiveLine.Warn($"warning: {removal.Unowned.Count} backups were not pruned, because another cluster of the same "
                + $"name made them. The newest is {removal.Unowned[^1]}: see --list, and delete their manifests once you no longer need them");
        }
        if (call.IsJson)
        {
            JsonLine.Print(json =>
            {
                json.WriteStrings("removed", removal.Backups);
                json.WriteBoolean("targetInUse", isInUse);
                json.WriteStrings("unowned", removal.Unowned);
                json.WriteStrings("held", removal.Held);
                json.WriteStrings("warnings", removal.Warnings);
            });
            return;
        }
        if (!isInUse || removal.Backups.Count + removal.Parts > 0)
            Console.Out.WriteLine($"removed {removal.Backups.Count} older backups and {removal.Parts} unreferenced files");
        if (!isInUse) return;
        Console.Out.WriteLine(
            "older backups stay for now: another backup or restore is using the target, or was killed in the last ten minutes");
    }
}
