using System.CommandLine;
using System.Globalization;
using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Targets;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Core.Backup;
using Dynamo.Core.Identity;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin backup`.</summary>
internal static class BackupCommand
{
    public static Argument<string> Target() => new("target") { Description = "A directory or s3://bucket/prefix. S3 uses AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID and the other AWS settings." };

    public static Option<string?> Name(string description) => new("--backup") { Description = description };

    public static Command Create()
    {
        var target = Target();
        var partial = CommandLine.Flag("--partial", "Accept an incomplete backup if too many replicas are unreachable, damaged or refilling.");
        var trust = CommandLine.Flag("--trust-parts", "Reuse parts without verifying them.");
        var list = CommandLine.Flag("--list", "List the backups in the target.");
        var verify = CommandLine.Flag("--verify", "Check a backup's integrity; exits 1 if it is corrupt.");
        var name = Name("With --verify: the backup's name. Default: the newest.");
        var keep = new Option<Retention?>("--keep")
        {
            Description = "Keep this many of the newest backups, or those needed to go back as far as 36h or 7d. "
                + "Delete older ones and unreferenced files, before and after the backup.",
            CustomParser = Retention.Parse,
        };
        var prune = CommandLine.Flag("--prune", "Only delete unreferenced files, and with --keep older backups. Needs no cluster.");
        var accept = CommandLine.Flag(
            Shrinkage.Flag, "With --keep: do not keep a backup for a week because the next has over a quarter fewer records.");
        var cluster = new Option<string?>("--cluster")
        {
            Description = "With --prune --keep: whose backups, if the target has those of several clusters.",
        };
        var following = new BackupFollowing();
        var command = new Command("backup", "Backs up the cluster while it serves. Parts already in the target are verified and reused.")
        {
            target, partial, trust, keep, following.Follow, following.Every, accept, prune, cluster, list, verify, name,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(following.Follow) && new[] { partial, prune, list, verify }.FirstOrDefault(result.GetValue) is { } other)
                result.AddError($"--follow cannot be combined with {other.Name}.");
            if (result.GetValue(list) && result.GetValue(verify)) result.AddError("--list and --verify cannot be combined.");
            if (result.GetValue(prune) && (result.GetValue(list) || result.GetValue(verify)))
                result.AddError("--prune cannot be combined with --list or --verify.");
            if (result.GetValue(cluster) is not null && !result.GetValue(prune)) result.AddError("--cluster requires --prune.");
            if (result.GetValue(accept) && result.GetResult(keep) is null) result.AddError($"{accept.Name} requires --keep.");
            if (result.GetValue(name) is not null && !result.GetValue(verify)) result.AddError("--backup requires --verify.");
            if (result.GetResult(keep) is not null && (result.GetValue(list) || result.GetValue(verify))) result.AddError("--keep cannot be combined with --list or --verify.");
        });
        return AdminCall.Make(command, async call =>
        {
            var interval = following.IntervalOf(call, call.Get(keep));
            using var files = BackupTargets.Open(call.Get(target)!);
            var catalog = new BackupCatalog(files);
            if (call.Get(list)) return await ListAsync(call, catalog, new(files, call.Cancellation));
            if (call.Get(verify))
                return await VerifyAsync(call, catalog, new(files, call.Cancellation), await FindAsync(call, catalog, call.Get(name)));
            if (call.Get(prune))
                return await BackupPruning.RunAsync(call, files, call.Get(keep), call.Get(cluster), call.Get(accept));
            var (contact, info) = await call.FindFormedAsync();
            var owner = ClusterIdentity.Of(info.Name, info.Directory.State);
            if (interval is null) await RunAsync(BackUpAsync);
            else await BackupFollowing.RunAsync(call, contact, files, interval.Value, call.Get(trust), RunAsync);
            return ExitCodes.Done;

            async Task<BackupReport> RunAsync(Func<Task<BackupReport>> backUp)
            {
                var pruned = call.Get(keep) is var (count, age)
                    ? new PrunedBackup(files, owner, count, call.Cancellation) { AcceptsShrinkage = call.Get(accept), KeepsFor = age }
                    : null;
                var report = await (pruned?.RunAsync(backUp) ?? backUp());
                if (call.IsJson) PrintJson(report);
                else Print(report);
                foreach (var warning in report.Warnings) LiveLine.Warn($"warning: {warning}");
                try
                {
                    if (pruned is not null && await pruned.PruneAsync(report.Name) is var (removed, isInUse))
                        BackupPruning.Print(call, removed, isInUse);
                }
                catch (BackupException e) when (interval is not null)
                {
                    // The points matter more than the room.
                    LiveLine.Warn($"warning: {e.Message}");
                }
                return report;
            }

            async Task<BackupReport> BackUpAsync()
            {
                await using var progress = new BackupProgressLine();
                return await new ClusterBackup(
                    call.Admin, contact, files, call.Timeout, call.Get(partial), progress, call.Cancellation)
                {
                    TrustsParts = call.Get(trust),
                }.RunAsync();
            }
        });
    }

    /// <summary>The named backup, or else the newest that has not failed.</summary>
    /// <exception cref="FailedException">There is none.</exception>
    public static async Task<string> FindAsync(AdminCall call, BackupCatalog catalog, string? name)
    {
        var names = await catalog.NamesWithDoubtsAsync(call.Cancellation);
        if (name is not null && PointCatalog.Parse(name).Backup is var own
            && (names.Contains(own) || await catalog.HasAsync(own, call.Cancellation)))
            return name;
        if (names.Count == 0) throw new FailedException("there is no backup in the target");
        if (name is not null) throw new UsageException($"no backup {name} is in the target: see --list");
        if (await catalog.NewestAsync(backup => !backup.IsInDoubt, call.Cancellation) is { } usable) return usable.Name;
        throw new FailedException((await catalog.ReadAsync(names[^1], call.Cancellation)).IsSalvage
            ? $"a salvage is used only by name, because it may bring back deleted keys: pass --backup {names[^1]}"
            : $"every backup in the target has failed, and may lack writes: to use the newest anyway, pass --backup {names[^1]}");
    }

    /// <summary>The line for a backup that may lack writes.</summary>
    public static string Incomplete(Manifest backup) => backup.IsSalvage
        ? "the backup is a salvage of one node: it may lack any record, and may hold keys that were deleted since"
        : $"the backup is incomplete: it may lack {(backup.IsInDoubt ? Shortfall.TextOf(backup.Doubts) : "acknowledged writes")}";

    private static async Task<int> ListAsync(AdminCall call, BackupCatalog catalog, PointCatalog points)
    {
        var (all, bad) = (new List<(string Name, Manifest Backup)>(), 0);
        foreach (var name in await catalog.NamesWithDoubtsAsync(call.Cancellation))
        {
            try
            {
                all.Add((name, await catalog.ReadAsync(name, call.Cancellation)));
            }
            catch (BackupException e)
            {
                // The others can still be restored.
                Console.Error.WriteLine($"dynamo: {e.Message}");
                bad++;
            }
        }
        var runs = await BackupFollowing.RunsAsync(points, all, onDamage: () => bad++);
        var status = bad == 0 ? ExitCodes.Done : ExitCodes.Failed;
        if (call.IsJson)
        {
            foreach (var (name, backup) in all)
            {
                JsonLine.Print(json =>
                {
                    Write(json, name, backup);
                    if (runs.Find(run => run.Backup == name) is not { } run) return;
                    json.WriteNumber("points", run.Points);
                    json.WriteString("lastPoint", run.Until);
                });
            }
            return status;
        }
        if (all.Count == 0)
        {
            if (bad == 0) Console.Out.WriteLine("there is no backup in the target");
            return status;
        }
        var table = Tables.New(("backup", false), ("cluster", false), ("taken", false), ("records", true), ("bytes", true), ("missing nodes", false), ("state", false));
        foreach (var (name, backup) in all)
            table.Add(name, backup.Cluster, $"{backup.Began:yyyy-MM-dd HH:mm:ss}Z", $"{backup.Records}", Human.Bytes(backup.Bytes),
                string.Join(", ", backup.Missing), StateOf(backup));
        Tables.Print(table);
        foreach (var line in BackupFollowing.LinesOf(runs)) Console.Out.WriteLine(TerminalText.Line(line));
        return status;
    }

    private static string StateOf(Manifest backup) => backup switch
    {
        { IsSalvage: true } => "salvage",
        { IsInDoubt: true } => "failed",
        { MayLackWrites: true } => "incomplete",
        _ => "complete",
    };

    private static async Task<int> VerifyAsync(AdminCall call, BackupCatalog catalog, PointCatalog points, string given)
    {
        var name = PointCatalog.Parse(given).Backup;
        var backup = await catalog.ReadAsync(name, call.Cancellation);
        var (count, damage) = await points.CheckAsync(backup);
        IReadOnlyList<(ManifestPart Part, string Reason)> bad;
        await using (var progress = new BackupProgressLine()) bad = await catalog.CheckAsync(backup, progress, call.Cancellation);
        if (call.IsJson)
        {
            JsonLine.Print(json =>
            {
                Write(json, name, backup);
                json.WriteStartArray("damaged");
                foreach (var (part, _) in bad) json.WriteStringValue(part.Hash);
                json.WriteEndArray();
                if (count > 0) json.WriteNumber("points", count);
                if (damage is not null) json.WriteString("damagedPoint", damage);
            });
        }
        else
        {
            foreach (var (part, reason) in bad) Console.Out.WriteLine($"part {part.Hash} of partition {part.Partition}: {reason}");
            if (backup.MayLackWrites) Console.Out.WriteLine(TerminalText.Line(Incomplete(backup)));
            Console.Out.WriteLine(bad.Count == 0 ? $"backup {name} is undamaged: {backup.Records} records, {Human.Bytes(backup.Bytes)}" : $"backup {name} is damaged: make a new backup");
            if (damage is not null) Console.Out.WriteLine(TerminalText.Line($"{damage}; no later point of this backup can be used"));
            else if (count > 0) Console.Out.WriteLine($"its points are undamaged, up to {PointCatalog.NameOf(name, count)}");
        }
        return bad.Count == 0 && damage is null ? ExitCodes.Done : 1;
    }

    private static void Print(BackupReport report)
    {
        var backup = report.Backup;
        foreach (var (node, reason) in report.Lost.OrderBy(l => l.Key)) Console.Out.WriteLine($"without node {node}: {reason}");
        if (backup.MayLackWrites) Console.Out.WriteLine(Incomplete(backup));
        if (report.Unreadable > 0) Console.Out.WriteLine($"{report.Unreadable} damaged records were skipped; 'dynamo admin verify' compares the replicas");
        Console.Out.WriteLine($"backup {report.Name}: {backup.Records} records, {Human.Bytes(backup.Bytes)} in {backup.Parts.Count} parts, of which {report.NewParts} are new");
    }

    private static void PrintJson(BackupReport report) => JsonLine.Print(json =>
    {
        Write(json, report.Name, report.Backup);
        json.WriteNumber("newParts", report.NewParts);
        json.WriteNumber("bytesRead", report.BytesRead);
        json.WriteNumber("unreadable", report.Unreadable);
        json.WriteStrings("warnings", report.Warnings);
    });

    public static void Write(System.Text.Json.Utf8JsonWriter json, string name, Manifest backup)
    {
        json.WriteString("backup", name);
        json.WriteString("cluster", backup.Cluster);
        json.WriteString("taken", backup.Began);
        json.WriteNumber("records", backup.Records);
        json.WriteNumber("bytes", backup.Bytes);
        json.WriteNumber("parts", backup.Parts.Count);
        json.WriteStrings("missing", backup.Missing);
        json.WriteBoolean("mayLackWrites", backup.MayLackWrites);
        json.WriteStrings("doubts", backup.Doubts.Select(doubt => doubt.Text));
        json.WriteString("founding", backup.Founding.ToString(CultureInfo.InvariantCulture));
        json.WriteBoolean("salvage", backup.IsSalvage);
    }
}
