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
        var (examined, found) = (0L, 0L);
        while (token is not null && left > 0)
        {
            var page = await read((int)Math.Min(left, MaxPageItems), token);
            StaleOption.Warn(page.MayBeStale && !hasWarned, whyStale);
            foreach (var line in page.Items.SelectMany(linesOf)) output.WriteLine(line);
            await output.FlushAsync(cancellation);
            (examined, found) = (examined + page.Examined, found + page.Items.Count);
            (left, token, hasWarned) = (left - page.Items.Count, page.Next, hasWarned || page.MayBeStale);
        }
        NoteWaste(examined, found);
        if (token is not null) await Console.Error.WriteLineAsync($"dynamo: there may be more: --after {token}");
    });

    /// <summary>Says why a read was slow, if it has examined far more records than it has found.</summary>
    public static void NoteWaste(long examined, long found)
    {
        if (examined <= MaxPageItems || examined <= 10 * found) return;
        Console.Error.WriteLine(
            $"dynamo: examined {examined:n0} records to find {found:n0}: the others are deleted, expired or no match");
    }
}
