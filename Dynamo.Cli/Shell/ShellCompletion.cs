using System.CommandLine;
using System.CommandLine.Parsing;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;

namespace Dynamo.Cli.Shell;

/// <summary>Completes the commands, options and bucket names of a shell's line.</summary>
/// <param name="listBuckets">Asks the shell's cluster.</param>
internal sealed class ShellCompletion(RootCommand root, Func<IReadOnlyList<string>> listBuckets)
{
    private const string Assignment = "--bucket=";

    // Stands for the last word while the line is parsed. Nobody can type it.
    private const string Placeholder = "\0";

    /// <summary>The words that may replace the last word of the text, as they must be typed.</summary>
    public IEnumerable<string> Of(string text)
    {
        var start = ShellWords.StartOfLast(text);
        var prefix = text.AsSpan(start).StartsWith(Assignment) ? Assignment : "";
        var isOption = prefix == "" && text.AsSpan(start).StartsWith('-');
        if (!isOption && EndsWithBucket(text[..start] + prefix + Placeholder))
            // A backslash at the end would escape the space that follows a completed word.
            return Buckets().Where(name => !name.EndsWith('\\')).Select(name => prefix + ShellWords.Escape(name));
        return root.Parse(text).GetCompletions(text.Length).Select(completion => completion.Label);
    }

    private bool EndsWithBucket(string line)
    {
        string[] words;
        try
        {
            words = ShellWords.Of(line);
        }
        catch (UsageException)
        {
            // The last word is inside an open quote.
            return false;
        }
        if (words is [ShellLines.Use, Placeholder]) return true;
        return Invocation.Parse(root, words).CommandResult.Children
            .Where(part => part is OptionResult { Option.Name: "--bucket" }
                or ArgumentResult { Argument.Name: "bucket" })
            .Any(part => part.Tokens is [{ Value: Placeholder }]);
    }

    // Tab stays silent without a cluster, since the next command reports the cause.
    private IEnumerable<string> Buckets()
    {
        try
        {
            return listBuckets().Where(name => TerminalText.Line(name) == name);
        }
        catch (Exception e)
            when (e is DynamoException or UsageException or FailedException or OperationCanceledException)
        {
            return [];
        }
    }
}
