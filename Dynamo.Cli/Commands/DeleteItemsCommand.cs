using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo delete-items`.</summary>
internal sealed class DeleteItemsCommand
{
    private readonly KeyOptions _key = new(isWrite: true, isCollection: true);

    private readonly RangeOptions _range = new(new SortTypeOption(
        "How bounds are written: text (default), hex, number or time. "
        + "For tuples, repeat this option and each bound once per part."));

    public static Command Create() => new DeleteItemsCommand().Build();

    private Command Build()
    {
        const string description = "Deletes all items of a key, or a range of them, and prints their number. "
            + "It is not atomic, and safe to repeat. The plain key stays. See docs/use/queries.md.";
        var command = _key.AddTo(_range.AddTo(new Command("delete-items", description)));
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var query = _range.QueryOf(parsed, _key.Key(parsed));
        var settings = _key.Settings(parsed);
        var dynamo = await Connections.ClientAsync(await _key.ClientAsync(parsed, cancellation), cancellation);
        var deleted = await DeleteAsync(dynamo, query, settings, cancellation);
        if (parsed.GetValue(_key.Json)) JsonLine.Print(json =>
        {
            _key.KeyText(parsed).Write(json);
            json.WriteNumber("deleted", deleted);
        });
        else await Console.Out.WriteLineAsync($"deleted {Plural.Of(deleted, "item", "items")}");
        return ExitCodes.Done;
    }

    private static async Task<long> DeleteAsync(
        DynamoClient dynamo, DynamoQuery query, RequestSettings settings, CancellationToken cancellation)
    {
        try
        {
            return await dynamo.DeleteItemsAsync(query, settings, cancellation);
        }
        catch (DynamoBadRequestException e)
        {
            throw new UsageException($"nothing was deleted: {e.Message}", e);
        }
    }
}
