using System.Text;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>Prints the pages of a query or a lookup up to a limit, and then the token to resume with.</summary>
internal static class PagePrinter
{
    private const int MaxPageItems = 1000;

    /// <param name="read">Takes the page's size and token.</param>
    /// <returns>False: the reader of the output, such as `head`, has all that it wants.</returns>
    public static async Task<bool> TryPrintAsync(
        int? limit, string? after, Func<int, string, Task<QueryPage>> read, Func<DynamoItem, IEnumerable<string>> linesOf,
        CancellationToken cancellation)
    {
        try
        {
            await using var output = new StreamWriter(StandardOutput.Open(), new UTF8Encoding(false), 64 << 10);
            var (left, hasWarned, token) = (limit ?? long.MaxValue, false, (string?)(after ?? ""));
            while (token is not null && left > 0)
            {
                var page = await read((int)Math.Min(left, MaxPageItems), token);
                StaleOption.Warn(page.MayBeStale && !hasWarned);
                foreach (var line in page.Items.SelectMany(linesOf)) output.WriteLine(line);
                await output.FlushAsync(cancellation);
                (left, token, hasWarned) = (left - page.Items.Count, page.Next, hasWarned || page.MayBeStale);
            }
            if (token is not null) await Console.Error.WriteLineAsync($"dynamo: there may be more: --after {token}");
            return true;
        }
        catch (IOException e) when (StandardOutput.IsBrokenPipe(e))
        {
            return false;
        }
    }
}
