using System.CommandLine;
using System.Text;
using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Core.Backup;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin restore`.</summary>
internal static class RestoreCommand
{
    private static readonly (RestoreOutcome Outcome, string Field, string Text)[] OtherOutcomes =
    [
        (RestoreOutcome.Present, "present", "already have the backup's values"),
        (RestoreOutcome.LostToValue, "lostToValue", "keep their current values; --bucket with --into copies the backup's"),
        (RestoreOutcome.LostToDelete, "lostToDelete", "stay deleted, as the deletes are newer; --bucket brings them back"),
        (RestoreOutcome.Expired, "expired", "have expired"),
        (RestoreOutcome.Tombstone, "tombstones", "are deleted in the backup"),
        (RestoreOutcome.Removed, "removed", "lose their values to newer deletes in the backup"),
        (RestoreOutcome.Unverified, "unverified", "are merged, but too few complete replicas respond to tell the result"),
    ];

    public static Command Create()
    {
        var target = BackupCommand.Target();
        var name = BackupCommand.Name(
            "The backup's name. Default: one of this cluster, or else of any. A backup with records is preferred, "
            + "then one that the cluster owns, then the newest. --dry-run names the choice.");
        var merge = CommandLine.Flag("--merge", "Merge into a non-empty cluster. Keys deleted since the backup may reappear.");
        var bucket = new Option<string?>("--bucket") { Description = "Bring back this bucket's deleted keys. Live keys stay." };
        var prefix = new Option<string?>("--prefix") { Description = "With --bucket: only keys that begin with this text." };
        var into = new Option<string?>("--into") { Description = "With --bucket: write to this bucket instead." };
        var dryRun = CommandLine.Flag("--dry-run", "Check and count, but write nothing.");
        var confirm = new Confirmation();
        var command = new Command("restore", "Restores a backup into a running cluster of any size.")
        {
            target, name, merge, bucket, prefix, into, dryRun, confirm.Yes,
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
            using var files = BackupTargets.Open(call.Get(target)!);
            var catalog = new BackupCatalog(files);
            var backup = await BackupCommand.FindAsync(call, catalog, call.Get(name));
            var (contact, cluster) = await call.FindAsync();
            IReadOnlyList<string> warnings = [];
            if (call.Get(name) is null)
            {
                (backup, warnings) = DefaultBackup.Choose(
                    await ReadAllAsync(catalog, call.Cancellation), Lineage.Of(cluster.Name, cluster.Directory.State));
            }
            foreach (var warning in warnings) LiveLine.Warn($"warning: {warning}");
            options = options with
            {
                Approve = adopted => confirm.Require(
                    call, cluster.ShortfallOf(adopted.Select(b => ((string?)b.Key, b.Value.Quorum))),
                    "Set lower quorums with 'dynamo admin bucket' first"),
            };
            RestoreReport report;
            using (var progress = new ProgressLines())
            {
                var restore = new ClusterRestore(call.Admin, contact, files, call.Timeout, call.Get(merge), progress, call.Cancellation);
                report = await restore.RunAsync(backup, options);
            }
            foreach (var warning in report.Warnings) LiveLine.Warn($"warning: {warning}");
            if (call.IsJson) PrintJson(report with { Warnings = [.. warnings, .. report.Warnings] }, options.IsDryRun);
            else Print(report, options.IsDryRun);
            return ExitCodes.Done;
        });
    }

    private static async Task<List<(string, Manifest)>> ReadAllAsync(BackupCatalog catalog, CancellationToken cancellation)
    {
        var all = new List<(string, Manifest)>();
        foreach (var name in await catalog.NamesWithDoubtsAsync(cancellation))
        {
            try
            {
                all.Add((name, await catalog.ReadAsync(name, cancellation)));
            }
            catch (BackupException e)
            {
                LiveLine.Warn($"warning: {e.Message}");
            }
        }
        return all;
    }

    private static void Print(RestoreReport report, bool isDryRun)
    {
        Line($"{(isDryRun ? "would restore" : "restored")} {report.Outcomes[RestoreOutcome.Restored]} keys of the "
            + $"cluster {report.Backup.Cluster} from the backup {report.Name}");
        foreach (var (outcome, _, text) in OtherOutcomes)
            if (report.Outcomes[outcome] is > 0 and var keys) Line($"{keys} keys {text}");
        if (report.SkippedIndexEntries > 0) Line($"{report.SkippedIndexEntries} index entries are skipped, as indexes are built again");
        foreach (var bucket in report.OptionsSet) Line($"the bucket '{bucket}' takes its options from the backup");
        foreach (var bucket in report.OptionsKept) Line($"the bucket '{bucket}' keeps its options; the backup's differ");
        foreach (var (bucket, sites) in report.DatacentersSet) Line($"the bucket '{bucket}' stays in {string.Join(", ", sites)}");
        if (report.Behind.Count > 0) Line($"incomplete on {string.Join(", ", report.Behind)}; anti-entropy will repair them");
        if (report.Backup.MayLackWrites) Line(BackupCommand.Incomplete(report.Backup));

        static void Line(string text) => Console.Out.WriteLine(TerminalText.Line(text));
    }

    private static void PrintJson(RestoreReport report, bool isDryRun) => JsonLine.Print(json =>
    {
        json.WriteString("backup", report.Name);
        json.WriteString("cluster", report.Backup.Cluster);
        json.WriteNumber("keys", report.Records);
        json.WriteNodes("behind", report.Behind);
        json.WriteBoolean("mayLackWrites", report.Backup.MayLackWrites);
        json.WriteBoolean("dryRun", isDryRun);
        json.WriteNumber("restored", report.Outcomes[RestoreOutcome.Restored]);
        foreach (var (outcome, field, _) in OtherOutcomes) json.WriteNumber(field, report.Outcomes[outcome]);
        json.WriteNumber("skippedIndexEntries", report.SkippedIndexEntries);
        json.WriteStrings("optionsSet", report.OptionsSet);
        json.WriteStrings("optionsKept", report.OptionsKept);
        json.WriteStartObject("datacentersSet");
        foreach (var (bucket, sites) in report.DatacentersSet) json.WriteStrings(bucket, sites);
        json.WriteEndObject();
        json.WriteStrings("warnings", report.Warnings);
    });
}
