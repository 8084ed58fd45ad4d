using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin drop-bucket`.</summary>
internal static class DropBucketCommand
{
    private const int ProgressKeys = 100_000;

    public static Command Create()
    {
        var bucket = new Argument<string>("bucket") { Description = "The bucket's name." };
        var yes = CommandLine.Flag("--yes", "Confirm that all keys of the bucket are to be deleted.");
        const string description = "Deletes all keys of a bucket, also in linked data centres. Its options stay. "
            + "Exits 3 if a node is not reached.";
        var command = new Command("drop-bucket", description) { bucket, yes };
        return AdminCall.Make(command, async call =>
        {
            var name = call.Get(bucket)!;
            var sites = await SitesAsync(call, name, isOptional: !call.Get(yes));
            var reach = $"all keys of the bucket '{TerminalText.Line(name)}'"
                + (sites.Length > 0 ? $" in {string.Join(" and ", sites)}" : "");
            if (!call.Get(yes)) throw new UsageException($"this deletes {reach}: confirm with --yes");
            if (sites.Length > 0) await Console.Error.WriteLineAsync(TerminalText.Line($"dynamo: deleting {reach}"));
            var (deleted, unreached) = await DropAsync(call, name);
            UnreachedNodes.Warn(unreached, "hints there may bring keys back, so run the command again when all nodes are up");
            if (call.IsJson) PrintJson(deleted, unreached, sites);
            else await Console.Out.WriteLineAsync($"deleted {Plural.Keys(deleted)} of the bucket '{TerminalText.Line(name)}'");
            return unreached.Count == 0 ? ExitCodes.Done : ExitCodes.Failed;
        });
    }

    // Empty: the deletes stay in this cluster. The request for confirmation needs no cluster.
    private static async Task<string[]> SitesAsync(AdminCall call, string bucket, bool isOptional)
    {
        try
        {
            var (contact, _) = await call.FindFormedAsync();
            var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
            return here.PeersOf(bucket) is { Length: > 0 } peers ? [here.Name, .. peers] : [];
        }
        catch (Exception e) when (isOptional && e is DynamoException or FailedException or UsageException)
        {
            return [];
        }
    }

    private static void PrintJson(long deleted, IReadOnlyList<NodeId> unreached, string[] sites) => JsonLine.Print(json =>
    {
        json.WriteNumber("deleted", deleted);
        json.WriteUnreached(unreached);
        if (sites.Length > 0) json.WriteStrings("datacenters", sites);
    });

    private static async Task<(long Deleted, IReadOnlyList<NodeId> Unreached)> DropAsync(AdminCall call, string bucket)
    {
        var ((contact, _), dynamo, deleted) = (await call.FindFormedAsync(), await call.ConnectAsync(), 0L);
        try
        {
            var drop = await call.Admin.DropBucketAsync(contact, dynamo, bucket, call.Timeout, Count, call.Cancellation);
            return (drop.Deleted, drop.Unreached);
        }
        catch (DynamoException e) when (e is not DynamoBadRequestException || deleted > 0)
        {
            throw new FailedException($"stopped after {Plural.Keys(deleted)}; run the command again to go on: {e.Message}");
        }

        void Count()
        {
            if (Interlocked.Increment(ref deleted) is var count && count % ProgressKeys == 0)
                Console.Error.WriteLine($"dynamo: {Plural.Keys(count)} deleted so far");
        }
    }
}
