using System.CommandLine;
using System.CommandLine.Parsing;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;

namespace Dynamo.Cli.Options;

/// <summary>The flag of a bucket option, and its value in a patch.</summary>
internal sealed record BucketFlag(BucketOption Option, Option Flag, Func<ParseResult, long?> ValueIn)
{
    public static BucketFlag Of(BucketOption option)
    {
        var name = $"--{option.Name}";
        return option.Type switch
        {
            OptionType.Number => Make(new Option<int?>(name), number => number),
            OptionType.Switch => Words("on", "off"),
            OptionType.Conflicts => Words([.. ConflictWords.All.Select(known => known.Word)]),
            OptionType.Ttl => Make(CommandLine.Ttl(option.Help), ttl => (long?)ttl?.TotalMilliseconds),
            _ => Make(new Option<TimeSpan?>(name) { CustomParser = text => ParseRetention(name, text) },
                time => (long?)time?.TotalMilliseconds),
        };

        BucketFlag Words(params string[] words) => Make(
            new Option<string?>(name).AcceptOnlyFromAmong(words),
            word => word is null ? null : Enumerable.Range(0, words.Length).First(value => option.Format(value) == word));

        BucketFlag Make<T>(Option<T> flag, Func<T?, long?> convert)
        {
            flag.Description = option.Help;
            return new(option, flag, parsed => convert(parsed.GetValue(flag)));
        }
    }

    private static TimeSpan? ParseRetention(string name, ArgumentResult argument)
    {
        var text = argument.Tokens is [var only] ? only.Value : "";
        if (text == "off") return TimeSpan.Zero;
        if (RetentionText.Parse(text) is { } retention) return retention;
        argument.AddError($"{name} {text} is not a duration from 10s to 365d (units: s, m, h, d) or off.");
        return null;
    }
}
