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
            "delete", "Deletes a key, but not its items: see delete-items. A concurrent write survives.")));
        command.SetAction(async (parsed, cancellation) =>
        {
            var dynamo = await Connections.ClientAsync(write.Over(parsed, await key.ClientAsync(parsed, cancellation)), cancellation);
            return await write.RunAsync(parsed, dynamo, ReadAndDeleteAsync, cancellation);

            async Task<int> ReadAndDeleteAsync()
            {
                var (target, settings) = (key.Key(parsed), key.Settings(parsed));
                var context = await write.ContextAsync(parsed, dynamo, target, settings, cancellation);
                if (context.IsNone)
                {
                    if (!write.ReadsContext(parsed) && (await dynamo.GetAsync(target, settings, cancellation)).IsFound)
                        throw new UsageException(
                            "nothing was deleted, as a delete needs a context: omit --blind or the empty --context");
                    await key.PrintNotFoundAsync(parsed, dynamo, cancellation);
                    return ExitCodes.NotFound;
                }
                var deleting = write.IsIfUnchanged(parsed)
                    ? dynamo.DeleteIfUnchangedAsync(target, context, settings, cancellation)
                    : dynamo.DeleteAsync(target, context, settings, cancellation);
                Receipt.Print(key.KeyText(parsed), await deleting, "deleted", parsed.GetValue(key.Json));
                return ExitCodes.Done;
            }
        });
        return command;
    }
}
