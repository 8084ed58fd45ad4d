using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin old-records`: counts, restores or discards the records that an old store has set aside.</summary>
internal static class OldRecordsCommand
{
    public static Command Make()
    {
        var name = new Argument<string>("node") { Description = "The node whose status names records that are set aside." };
        var restore = new Option<bool>("--restore") { Description = "Serve the records again. Deleted keys may come back." };
        var discard = new Option<bool>("--discard")
        {
            Description = "Delete the records for good. Needs --yes if any is on no replica.",
        };
        var yes = CommandLine.Flag("--yes", "Discard them even if they may be the only copy of acknowledged writes.");
        var bucket = new Option<string?>("--bucket") { Description = "Only this bucket's records. Default: all buckets." };
        var command = new Command("old-records", "Counts, restores or discards the records that an old store has set aside.")
        {
            name, restore, discard, yes, bucket,
        };
        return AdminCall.Make(command, async call =>
        {
            Func<MemberInfo, Task> run = (call.Get(restore), call.Get(discard), call.Get(yes)) switch
            {
                (true, true, _) => throw new UsageException("give either --restore or --discard"),
                (_, false, true) => throw new UsageException("--yes applies only to --discard"),
                (true, _, _) => Changing("restored", call.Admin.RestoreOldRecordsAsync),
                (_, true, false) => Changing("discarded", call.Admin.DiscardOldRecordsAsync),
                (_, true, true) => Changing("discarded", call.Admin.ForceDiscardOldRecordsAsync),
                _ => node => CountAsync(call, node, call.Get(bucket)),
            };
            await call.FindFormedAsync();
            return await StoreCommands.EachAsync(call, [call.Get(name)!], run);

            Func<MemberInfo, Task> Changing(
                string verb, Func<MemberInfo, string?, TimeSpan, CancellationToken, Task<long>> change) =>
                async node =>
                {
                    var count = await change(node, call.Get(bucket), call.Timeout, call.Cancellation);
                    StoreCommands.Print(call, node, $"{count} records {verb}", json => json.WriteNumber(verb, count));
                };
        });
    }

    private static async Task CountAsync(AdminCall call, MemberInfo node, string? only)
    {
        var counts = await call.Admin.CountOldRecordsAsync(node, only, call.Timeout, call.Cancellation);
        foreach (var (bucket, records, uncovered) in counts)
        {
            StoreCommands.Print(call, node, $"bucket {bucket}: {records} records set aside, {uncovered} on no replica", json =>
            {
                json.WriteString("bucket", bucket);
                json.WriteNumber("records", records);
                json.WriteNumber("uncovered", uncovered);
            });
        }
        if (call.IsJson) return;
        await Console.Out.WriteLineAsync(counts.Count == 0 ? $"{node.Id}: no records are set aside"
            : counts.All(count => count.Uncovered == 0) ? "The replicas cover all these records."
            : "Records on no replica are lost writes, keys that were deleted since, or keys whose replicas are down.");
    }
}
