using System.CommandLine;
using System.Text;
using Dynamo.Backup.Points;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Backup.Undo;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin undo`.</summary>
internal static class UndoCommand
{
    private const int KeysShown = 20;

    public static Command Create()
    {
        var target = BackupCommand.Target();
        var bucket = new Option<string>("--bucket") { Description = "The bucket whose changes are undone.", Required = true };
        var prefix = new Option<string?>("--prefix") { Description = "Only keys that begin with this text." };
        var from = new Option<string>("--from")
        {
            Description =
                "A time before the mistake, such as 2030-01-31T09:30Z, which is rounded down to a backup or a point. Or the name of one.",
            Required = true,
        };
        var until = new Option<string>("--until")
        {
            Description = "A time after the mistake, which is rounded up to a backup or a point. Or the name of one.",
            Required = true,
        };
        var yes = CommandLine.Flag("--yes", "Make the changes. Without it, the command only prints them, and exits 2.");
        const string description = "Gives the keys that changed between two backups or points their earlier values, "
            + "unless they have changed again. See docs/operate/undo.md.";
        return AdminCall.Make(new Command("undo", description) { target, bucket, prefix, from, until, yes }, async call =>
        {
            var keys = new RestoreOptions
            {
                Bucket = call.Get(bucket),
                Prefix = Encoding.UTF8.GetBytes(call.Get(prefix) ?? ""),
                IsDryRun = !call.Get(yes),
            };
            if (keys.WhyInvalid() is { } invalid) throw new UsageException(invalid);
            using var files = BackupTargets.Open(call.Get(target)!);
            var (contact, cluster) = await call.FindFormedAsync();
            var choice = await BackupChoice.ReadAsync(files, cluster, call.Cancellation);
            var (earlier, later) = await choice.AroundAsync(call.Get(from)!, call.Get(until)!);
            UndoReport report;
            await using (var progress = new BackupProgressLine())
            {
                var undo = new ClusterUndo(call.Admin, contact, files, call.Timeout, progress, call.Cancellation);
                report = await undo.RunAsync(earlier, later, keys);
            }
            if (call.IsJson) PrintJson(report, keys.IsDryRun);
            else foreach (var line in LinesOf(report, keys.IsDryRun)) Console.Out.WriteLine(TerminalText.Line(line));
            return keys.IsDryRun ? throw new UsageException("nothing was changed: confirm with --yes") : ExitCodes.Done;
        });
    }

    private static IEnumerable<string> LinesOf(UndoReport report, bool isDryRun)
    {
        yield return $"from  {Timeline.TextOf(report.From.Began)}, backup {report.From.Name}";
        yield return $"until {Timeline.TextOf(report.Until.Began)}, backup {report.Until.Name}";
        (UndoOutcome Outcome, string Text)[] rows =
        [
            (UndoOutcome.Reverted, isDryRun ? "would get earlier values" : "got earlier values"),
            (UndoOutcome.Deleted, isDryRun ? "would be deleted" : "deleted"),
            (UndoOutcome.AsBefore, "already as before"),
            (UndoOutcome.ChangedAgain, "changed again, and kept"),
        ];
        foreach (var (outcome, text) in rows)
        {
            var keys = report.Keys[outcome];
            if (keys.Count > 0 || outcome == UndoOutcome.Reverted) yield return $"{text}: {Plural.Keys(keys.Count)}";
            if (outcome == UndoOutcome.AsBefore || (!isDryRun && outcome != UndoOutcome.ChangedAgain)) continue;
            var named = outcome == UndoOutcome.ChangedAgain ? keys.Sorted() : [.. keys.Sorted().Take(KeysShown)];
            foreach (var line in RestoreText.KeyLines(named, keys.Count)) yield return line;
        }
        if (report.Behind.Count > 0) yield return $"incomplete on {string.Join(", ", report.Behind)}, until anti-entropy repairs that";
    }

    private static void PrintJson(UndoReport report, bool isDryRun) => JsonLine.Print(json =>
    {
        json.WriteString("fromBackup", report.From.Name);
        json.WriteString("from", report.From.Began);
        json.WriteString("untilBackup", report.Until.Name);
        json.WriteString("until", report.Until.Began);
        json.WriteBoolean("dryRun", isDryRun);
        json.WriteNumber("reverted", report.Keys[UndoOutcome.Reverted].Count);
        json.WriteNumber("deleted", report.Keys[UndoOutcome.Deleted].Count);
        json.WriteNumber("asBefore", report.Keys[UndoOutcome.AsBefore].Count);
        json.WriteNumber("changedAgain", report.Keys[UndoOutcome.ChangedAgain].Count);
        RestoreCommand.WriteKeys(json, "changedAgainKeys", report.Keys[UndoOutcome.ChangedAgain].Sorted());
        json.WriteNodes("behind", report.Behind);
    });
}
