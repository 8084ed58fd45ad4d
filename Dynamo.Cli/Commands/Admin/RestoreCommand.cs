using System.CommandLine;
using Dynamo.Backup;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin restore`.</summary>
internal static class RestoreCommand
{
    public static Command Create()
    {
        var target = BackupCommand.Target();
        var name = BackupCommand.Name("The backup's name. Default: the newest.");
        var merge = CommandLine.Flag("--merge", "Merge into a non-empty cluster. Keys deleted since the backup may reappear.");
        var confirm = new Confirmation();
        return AdminCall.Make(new Command("restore", "Restores a backup into a running cluster of any size.") { target, name, merge, confirm.Yes }, async call =>
        {
            using var files = BackupTargets.Open(call.Get(target)!);
            var backup = await BackupCommand.FindAsync(call, new BackupCatalog(files), call.Get(name));
            var (contact, cluster) = await call.FindAsync();
            // Buckets that already have options in this cluster keep them.
            var adopted = (await new BackupCatalog(files).ReadAsync(backup, call.Cancellation)).Buckets
                .Where(b => cluster.Bucket(b.Key).Version == 0).Select(b => ((string?)b.Key, b.Value.Quorum));
            confirm.Require(call, cluster.ShortfallOf(adopted), "Set lower quorums with 'dynamo admin bucket' first");
            RestoreReport report;
            using (var progress = new ProgressLines())
                report = await new ClusterRestore(call.Admin, contact, files, call.Timeout, call.Get(merge), progress, call.Cancellation).RunAsync(backup);
            if (call.IsJson) PrintJson(report);
            else Print(report);
            return ExitCodes.Done;
        });
    }

    private static void Print(RestoreReport report)
    {
        if (report.Behind.Count > 0) Console.Out.WriteLine($"incomplete on {string.Join(", ", report.Behind)}; anti-entropy will repair them");
        if (report.Backup.MayLackWrites) Console.Out.WriteLine($"the backup was made without {string.Join(", ", report.Backup.Missing)}: it may lack acknowledged writes");
        Console.Out.WriteLine($"restored {report.Records} keys of the cluster {report.Backup.Cluster} from the backup {report.Name}");
    }

    private static void PrintJson(RestoreReport report) => JsonLine.Print(json =>
    {
        json.WriteString("backup", report.Name);
        json.WriteString("cluster", report.Backup.Cluster);
        json.WriteNumber("keys", report.Records);
        json.WriteNodes("behind", report.Behind);
        json.WriteBoolean("mayLackWrites", report.Backup.MayLackWrites);
    });
}
