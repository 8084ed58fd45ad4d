using System.CommandLine.Parsing;
using System.Globalization;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The value of `admin backup --keep`: a number of backups, or an age.</summary>
internal sealed record Retention(int Count, TimeSpan Age)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(36_500);

    public static Retention? Parse(ArgumentResult result)
    {
        var word = result.Tokens[0].Value;
        if (int.TryParse(word, CultureInfo.InvariantCulture, out var count) && count > 0) return new(count, TimeSpan.Zero);
        // Somebody who writes 6m means months, and would lose nearly all backups.
        if (word is [.., 'h' or 'd'] && DurationText.Milliseconds(word) is > 0 and var ms && ms <= MaxAge.TotalMilliseconds)
            return new(1, TimeSpan.FromMilliseconds(ms));
        result.AddError($"--keep {word}: expected a positive integer, or an age in hours or days, such as 36h or 7d.");
        return null;
    }
}
