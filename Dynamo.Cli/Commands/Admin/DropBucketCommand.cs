using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>
/// `dynamo admin drop-bucket`. It deletes key by key: tombstones are reaped only once every replica has them, so a node
/// that is down now brings nothing back.
/// </summary>
internal static class DropBucketCommand
{
    private const int InFlight = 128;
    private const int ProgressKeys = 100_000;

    public static Command Create()
    {
        var bucket = new Argument<string>("bucket") { Description = "The bucket's name." };
        var yes = CommandLine.Flag("--yes", "Confirm that all keys of the bucket are to be deleted.");
        var command = new Command("drop-bucket", "Deletes all keys of a bucket. Its options stay.") { bucket, yes };
        return AdminCall.Make(command, async call =>
        {
            var name = call.Get(bucket)!;
            if (!call.Get(yes)) throw new UsageException($"this deletes all keys of the bucket '{name}': confirm with --yes");
            var deleted = await DropAsync(call, name);
            if (call.IsJson) JsonLine.Print(json => json.WriteNumber("deleted", deleted));
            else await Console.Out.WriteLineAsync($"deleted {deleted} keys of the bucket '{TerminalText.Line(name)}'");
            return ExitCodes.Done;
        });
    }

    private static async Task<long> DropAsync(AdminCall call, string bucket)
    {
        // Enough replicas to meet every acknowledged write, whatever the bucket's own R.
        var quorum = (await call.ClusterAsync()).Bucket(bucket).Options.Quorum;
        var overlap = quorum.N - quorum.W + 1;
        var reads = new RequestSettings(R: Math.Max(quorum.R, overlap), PR: overlap);
        var dynamo = await call.ConnectAsync();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = InFlight, CancellationToken = call.Cancellation };
        var deleted = 0L;
        try
        {
            await Parallel.ForEachAsync(dynamo.ListAsync(bucket, default, reads, call.Cancellation), parallel, async (key, stop) =>
            {
                await dynamo.DeleteAsync(key, (await dynamo.GetAsync(key, reads, stop)).Context, cancellation: stop);
                if (Interlocked.Increment(ref deleted) is var count && count % ProgressKeys == 0)
                    await Console.Error.WriteLineAsync($"dynamo: {count} keys deleted so far");
            });
            return deleted;
        }
        catch (DynamoException e) when (e is not DynamoBadRequestException)
        {
            throw new FailedException($"stopped after {deleted} keys; run the command again to go on: {e.Message}");
        }
    }
}
