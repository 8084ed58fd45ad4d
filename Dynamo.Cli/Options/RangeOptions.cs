using System.CommandLine;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Options;

/// <summary>The prefix and the bounds that select items of a collection.</summary>
/// <param name="type">Says how they are written.</param>
internal sealed class RangeOptions(SortTypeOption type)
{
    private readonly SortKeyOption[] _options =
    [
        new("--prefix", "Only sort keys that begin with this text or hex."),
        new("--from", "The lowest sort key, included."),
        new("--above", "Only higher sort keys; in place of --from."),
        new("--to", "The highest sort key, included."),
        new("--below", "Only lower sort keys; in place of --to."),
    ];

    public Command AddTo(Command command)
    {
        foreach (var option in (Option[])[.. _options, type]) command.Options.Add(option);
        return command;
    }

    /// <inheritdoc cref="SortNotation.QueryOf" path="/exception"/>
    public DynamoQuery QueryOf(ParseResult parsed, DynamoKey collection) => type.NotationOf(parsed).QueryOf(
        collection, field => _options.Single(option => option.Name == $"--{field}").BytesOf(parsed));
}
