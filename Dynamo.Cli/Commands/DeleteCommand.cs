using System.CommandLine;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo delete`.</summary>
internal static class DeleteCommand
{
    public static Command Create()
    {
        var key = new KeyOptions(isWrite: true);
        var write = new WriteOptions(isDelete: true);
        var command = write.AddTo(key.AddTo(new Command(
            "delete", "Deletes a key, but not its items: see delete-items. A concurrent put survives. "
            + "Without --context, it exits 1 if the key has no value.")));
        command.SetAction(async (parsed, cancellation) =>
        {
            var (target, settings, given) = (key.Key(parsed), key.Settings(parsed), write.GivenContext(parsed));
            var dynamo = await Connections.ClientAsync(write.Over(parsed, await key.ClientAsync(parsed, cancellation)), cancellation);
            var receipt = given is { } context
                ? await DeleteAsync(context, settings)
                : await write.RunAsync(parsed, dynamo, ReadAndDeleteAsync, cancellation);
            if (receipt is null)
            {
                await key.PrintNotFoundAsync(parsed, dynamo, cancellation);
                return ExitCodes.NotFound;
            }
            Receipt.Print(key.KeyText(parsed), receipt, "deleted", parsed.GetValue(key.Json));
            return ExitCodes.Done;

            async Task<PutResult?> DeleteAsync(DynamoContext seen, RequestSettings? asked)
            {
                if (seen.IsNone)
                {
                    if (!(await dynamo.GetAsync(target, settings, cancellation)).IsFound) return null;
                    throw new UsageException(
                        "nothing was deleted, as a delete needs a context: omit --blind or the empty --context");
                }
                return write.IsIfUnchanged(parsed)
                    ? await dynamo.DeleteIfUnchangedAsync(target, seen, asked, cancellation)
                    : await dynamo.DeleteAsync(target, seen, asked, cancellation);
            }

            async Task<PutResult?> ReadAndDeleteAsync()
            {
                var got = await write.ReadAsync(dynamo, target, settings, cancellation);
                if (got.Context.IsNone) return null;
                // A key without a value gets a tombstone too: an expired value is still stored.
                var deleted = await DeleteAsync(got.Context, RequestSettings.Removing(settings, got));
                return got.IsFound ? deleted : null;
            }
        });
        return command;
    }
}
