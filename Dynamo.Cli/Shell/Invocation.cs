using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Shell;

/// <summary>Runs one command line. Every failure becomes one line on standard error and an exit status.</summary>
internal static class Invocation
{
    public static async Task<int> RunAsync(RootCommand root, IReadOnlyList<string> words, CancellationToken cancellation = default)
    {
        var parsed = Parse(root, words);
        if ((SortKeyOption.Missing(parsed, words) ?? CommandLine.UnknownOption(parsed)
            ?? (parsed.Errors.Count > 0 ? CommandLine.Mistake(parsed) : CommandLine.NoText(words))) is { } mistake)
        {
            Console.Error.WriteLine($"dynamo: {TerminalText.Line(mistake)} See '{CommandLine.Of(parsed)} --help'.");
            return ExitCodes.BadUsage;
        }
        try
        {
            var configuration = new InvocationConfiguration
            {
                EnableDefaultExceptionHandler = false,
                // Turns the library's signal handling off. Signals arrive through the token.
                ProcessTerminationTimeout = null,
            };
            return await parsed.InvokeAsync(configuration, cancellation);
        }
        catch (Exception e)
        {
            // Words of the user may have line ends.
            var line = TerminalText.Line(Words(e).ReplaceLineEndings(" "));
            var failed = e as DynamoException ?? e.InnerException as DynamoException;
            Console.Error.WriteLine(failed is not null && IsJson(parsed) ? JsonOf(failed, line) : $"dynamo: {line}");
            return StatusOf(e);
        }
    }

    // A key or value may begin with @, which must not be read as a response file.
    public static ParseResult Parse(RootCommand root, IReadOnlyList<string> words) => root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });

    private static bool IsJson(ParseResult parsed) =>
        parsed.CommandResult.Command.Options.Any(option => option is Option<bool> { Name: "--json" } json && parsed.GetValue(json));

    private static string JsonOf(DynamoException failed, string detail) => JsonLine.Of(json =>
    {
        json.WriteString("code", failed.Code);
        json.WriteString("detail", detail);
        if (failed.Field is { } field) json.WriteString("field", field);
        if (failed.Limit is { } limit) json.WriteString("limit", limit);
        json.WriteBoolean("mayHaveTakenEffect", failed.MayHaveTakenEffect);
        if (failed is not DynamoReplicationException stored) return;
        json.WriteString("context", stored.Receipt.Context.ToString());
        json.WriteStrings("datacenters", stored.Receipt.Datacenters);
        json.WriteStrings("missing", stored.Missing);
    });

    // The last kind is, for example, a closed output pipe or a full disk: a stack trace helps nobody.
    private static string Words(Exception e) => e switch
    {
        OperationCanceledException => "interrupted",
        DynamoConditionException => $"nothing was written: {e.Message}",
        _ => e.Message,
    };

    public static int StatusOf(Exception e) => e switch
    {
        UsageException or DynamoBadRequestException or DynamoBadContextException => ExitCodes.BadUsage,
        DynamoConditionException => ExitCodes.ConditionFailed,
        { InnerException: DynamoCursorExpiredException } => ExitCodes.CursorExpired,
        _ => ExitCodes.Failed,
    };
}
