using System.CommandLine;
using Dynamo.Backup.Salvage;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Local;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin salvage`.</summary>
internal static class SalvageCommand
{
    public static Command Create()
    {
        var dataDir = new Argument<string>("data-dir") { Description = "A stopped node's data directory. It stays unchanged." };
        var target = BackupCommand.Target();
        var conflicts = new Option<string?>("--conflicts")
        {
            Description = "Required: the cluster's dynamo.bucket.conflicts, siblings (its default) or last-write-wins.",
        };
        conflicts.AcceptOnlyFromAmong([.. ConflictWords.All.Select(known => known.Word)]);
        var command = new Command("salvage", "Backs up a stopped node's records into an empty target. Needs no cluster.")
        {
            dataDir, target, conflicts,
        };
        return AdminCall.Make(command, call => RunAsync(call, call.Get(dataDir)!, call.Get(target)!, call.Get(conflicts)));
    }

    private static async Task<int> RunAsync(AdminCall call, string dataDir, string target, string? conflicts)
    {
        if (dataDir.Length == 0) throw new UsageException("DATA-DIR is an empty string: name a folder");
        var mode = ConflictWords.ModeOf(conflicts) ?? throw new UsageException(
            "a salvage needs the cluster's default conflict mode: pass --conflicts siblings, or --conflicts "
            + "last-write-wins if node.conf sets dynamo.bucket.conflicts to that");
        using var files = BackupTargets.Open(target);
        if (files is FolderTarget && IsInside(target, dataDir))
            throw new UsageException($"the target {target} is inside the data directory, which must stay unchanged");
        SalvageReport report;
        await using (var progress = new BackupProgressLine())
        {
            var writer = new SalvageWriter(files, mode, progress, call.Cancellation);
            report = await DumpProcess.ReadAsync(dataDir, writer.RunAsync, call.Cancellation);
        }
        foreach (var warning in report.Warnings) LiveLine.Warn($"warning: {warning}");
        if (call.IsJson) PrintJson(report);
        else Print(report, target);
        return ExitCodes.Done;
    }

    private static bool IsInside(string path, string folder)
    {
        var relative = Path.GetRelativePath(RealPath(folder), RealPath(path));
        return !Path.IsPathRooted(relative) && relative.Split(Path.DirectorySeparatorChar)[0] != "..";
    }

    private static string RealPath(string path)
    {
        // With a separator at its end, a link is not recognized as one.
        var folder = new DirectoryInfo(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        if (folder.Parent is not { } parent) return folder.FullName;
        var real = new DirectoryInfo(Path.Combine(RealPath(parent.FullName), folder.Name));
        return real.LinkTarget is null ? real.FullName : RealPath(real.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
    }

    private static void Print(SalvageReport report, string target)
    {
        var (name, backup, read, _) = report;
        Line($"salvaged {backup.Records} records of node {backup.Nodes[0].Name} of the cluster {backup.Cluster}, "
            + $"{Human.Bytes(backup.Bytes)}, with {read.Hints} hints and {read.SetAside} set-aside records");
        if (read.Damaged > 0) Line($"{read.Damaged} damaged records, key ranges or files were skipped");
        Line($"to restore them: dynamo admin restore {ShellQuoting.Quote(target)} --backup {name} --merge");

        static void Line(string text) => Console.Out.WriteLine(TerminalText.Line(text));
    }

    private static void PrintJson(SalvageReport report) => JsonLine.Print(json =>
    {
        BackupCommand.Write(json, report.Name, report.Backup);
        json.WriteString("node", report.Backup.Nodes[0].Name);
        json.WriteNumber("hints", report.Read.Hints);
        json.WriteNumber("setAside", report.Read.SetAside);
        json.WriteNumber("unreadable", report.Read.Damaged);
        json.WriteStrings("warnings", report.Warnings);
    });
}
