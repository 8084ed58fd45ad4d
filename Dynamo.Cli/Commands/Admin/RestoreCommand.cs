using System.CommandLine;
using System.Text;
using System.Text.Json;
using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Backup;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin restore`.</summary>
internal static class RestoreCommand
{
    public static Command Create()
    {
        var target = BackupCommand.Target();
        var name = BackupCommand.Name(
            "The name of a backup or a point. Default: one of this cluster, or else of any. A backup with records is preferred, "
            + "then one that the cluster owns, then the newest. --dry-run names the choice.");
        var at = new Option<string?>("--at")
        {
            Description = "Take the last complete backup or point that has ended by this time, such as 2030-01-31T09:30Z.",
        };
        var merge = CommandLine.Flag("--merge", "Merge into a non-empty cluster. Keys deleted since the backup may reappear.");
        var bucket = new Option<string?>("--bucket") { Description = "Bring back this bucket's deleted keys. Live keys stay." };
        var prefix = new Option<string?>("--prefix") { Description = "With --bucket: only keys that begin with this text." };
        var into = new Option<string?>("--into") { Description = "With --bucket: write to this bucket instead. It gets no feed or index." };
        var dryRun = CommandLine.Flag("--dry-run", "Check and count, but write nothing.");
        var confirm = new Confirmation();
        var command = new Command("restore", "Restores a backup into a running cluster of any size.")
        {
            target, name, at, merge, bucket, prefix, into, dryRun, confirm.Yes,
        };
        return AdminCall.Make(command, async call =>
        {
            var options = new RestoreOptions
            {
                Bucket = call.Get(bucket),
                Prefix = Encoding.UTF8.GetBytes(call.Get(prefix) ?? ""),
                Into = call.Get(into),
                IsDryRun = call.Get(dryRun),
            };
            if (options.WhyInvalid() is { } invalid) throw new UsageException(invalid);
            if (call.Get(merge) && options.Bucket is not null) throw new UsageException("--bucket and --merge cannot be combined");
            if (call.Get(name) is not null && call.Get(at) is not null) throw new UsageException("--backup and --at cannot be combined");
            using var files = BackupTargets.Open(call.Get(target)!);
            var catalog = new BackupCatalog(files);
            var backup = await BackupCommand.FindAsync(call, catalog, call.Get(name));
            var (contact, cluster) = await call.FindFormedAsync();
            if (call.Get(name) is null)
            {
                var choice = await BackupChoice.ReadAsync(files, cluster, call.Cancellation);
                backup = await (call.Get(at) is { } time ? choice.AtAsync(at.Name, time) : choice.NewestAsync());
            }
            options = options with
            {
                Approve = adopted => confirm.Require(
                    call, cluster.ShortfallOf(adopted.Select(b => ((string?)b.Key, b.Value.Quorum))),
                    "Set lower quorums with 'dynamo admin bucket' first"),
            };
            RestoreReport report;
            await using (var progress = new BackupProgressLine())
            {
                var restore = new ClusterRestore(call.Admin, contact, files, call.Timeout, call.Get(merge), progress, call.Cancellation);
                report = await restore.RunSkippingAsync(backup, options);
            }
            foreach (var warning in report.Warnings) LiveLine.Warn($"warning: {warning}");
            if (call.IsJson) PrintJson(report, options.IsDryRun);
            else Print(report, options.IsDryRun, saysTime: call.Get(at) is not null || report.Backup.Point is not null);
            ClusterRestore.RequireNoneSkipped(report);
            return ExitCodes.Done;
        });
    }

    private static void Print(RestoreReport report, bool isDryRun, bool saysTime)
    {
        foreach (var line in RestoreText.Lines(report, isDryRun)) Console.Out.WriteLine(TerminalText.Line(line));
        if (saysTime && !report.Backup.MayLackWrites)
            Console.Out.WriteLine($"the backup has every write from before {Timeline.TextOf(report.Backup.Began)}; --at chooses another time");
    }

    private static void PrintJson(RestoreReport report, bool isDryRun) => JsonLine.Print(json =>
    {
        json.WriteString("backup", report.Name);
        json.WriteString("cluster", report.Backup.Cluster);
        json.WriteString("taken", report.Backup.Began);
        json.WriteNumber("keys", report.Records);
        json.WriteNodes("behind", report.Behind);
        json.WriteBoolean("mayLackWrites", report.Backup.MayLackWrites);
        json.WriteBoolean("dryRun", isDryRun);
        json.WriteNumber("restored", report.Outcomes[RestoreOutcome.Restored]);
        foreach (var (outcome, field, _, _) in RestoreText.OtherOutcomes)
            json.WriteNumber(field, report.Outcomes[outcome]);
        json.WriteNumber("concurrent", report.Concurrent);
        WriteKeys(json, "concurrentKeys", report.ConcurrentKeys);
        WriteKeys(json, "tooLargeKeys", report.TooLargeKeys);
        json.WriteNumber("skippedIndexEntries", report.SkippedIndexEntries);
        json.WriteStrings("optionsSet", report.OptionsSet);
        json.WriteStrings("optionsKept", report.OptionsKept);
        json.WriteStartObject("datacentersSet");
        foreach (var (bucket, sites) in report.DatacentersSet) json.WriteStrings(bucket, sites);
        json.WriteEndObject();
        json.WriteStrings("warnings", report.Warnings);
    });

    public static void WriteKeys(Utf8JsonWriter json, string field, IReadOnlyList<DynamoKey> keys)
    {
        json.WriteStartArray(field);
        foreach (var key in keys)
        {
            json.WriteStartObject();
            json.WriteString("bucket", key.Bucket);
            ListCommand.Write(json, key);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}
