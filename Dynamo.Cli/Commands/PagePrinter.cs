using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>Prints the pages of a query or a lookup up to a limit, and then the token to resume with.</summary>
internal static class PagePrinter
{
    private const int MaxPageItems = 1000;

    /// <param name="read">Takes the page's size and token.</param>
    public static Task PrintAsync(
        int? limit, string? after, Func<int, string, Task<QueryPage>> read, Func<DynamoItem, IEnumerable<string>> linesOf,
        CancellationToken cancellation,
        string whyStale = StaleOption.MissedQuorum) => StandardOutput.WriteUntilClosedAsync(async output =>
    {
        var (left, hasWarned, token) = (limit ?? long.MaxValue, false, (string?)(after ?? ""));
        while (token is not null && left > 0)
        {
            var page = await read((int)Math.Min(left, MaxPageItems), token);
            StaleOption.Warn(page.MayBeStale && !hasWarned, whyStale);
            foreach (var line in page.Items.SelectMany(linesOf)) output.WriteLine(line);
            await output.FlushAsync(cancellation);
            (left, token, hasWarned) = (left - page.Items.Count, page.Next, hasWarned || page.MayBeStale);
        }
        if (token is not null) await Console.Error.WriteLineAsync($"dynamo: there may be more: --after {token}");
    });
}
