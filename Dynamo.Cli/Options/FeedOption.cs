using System.CommandLine;
using System.CommandLine.Parsing;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Options;

/// <summary>`--feed`: a retention, or zero for off. It is checked before the command changes any other option.</summary>
internal sealed class FeedOption : Option<TimeSpan?>
{
    public FeedOption()
        : base("--feed")
    {
        Description = "Keep a change feed with this retention, from 10s to 365d; or off. "
            + "A shorter retention, or off, expires the consumers' cursors.";
        CustomParser = Parse;
    }

    private static TimeSpan? Parse(ArgumentResult argument)
    {
        var text = argument.Tokens is [var only] ? only.Value : "";
        if (text == "off") return TimeSpan.Zero;
        if (RetentionText.Parse(text) is { } retention) return retention;
        argument.AddError($"--feed {text} is not a duration from 10s to 365d (units: s, m, h, d) or off.");
        return null;
    }
}
