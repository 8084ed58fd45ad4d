using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Text.RegularExpressions;
using Dynamo.Cli.Local;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Options;

/// <summary>Options shared by several commands.</summary>
internal static partial class CommandLine
{
    public static Option<string> Dir()
    {
        var dir = new Option<string>("--dir") { Description = "The cluster's folder.", DefaultValueFactory = _ => ".dynamo" };
        dir.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: "" }]) result.AddError("--dir is empty: name a folder.");
        });
        return dir;
    }

    public static Option<string[]> Contact() => new("--contact")
    {
        Description = "host:port of a node; repeatable, or a comma-separated list. "
            + $"Default: {Contacts.Variable} if it is set and --dir is not given, else the cluster in --dir.",
    };

    public static Option<bool> Hex() => Flag("--hex", "Parse the key as hex, with or without 0x, for binary keys.");

    public static Option<bool> Json() => Flag("--json", "Print JSON.");

    /// <summary>An option without a value: a "true" or "false" that follows is the next word.</summary>
    public static Option<bool> Flag(string name, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, Arity = ArgumentArity.Zero };

    public static Option<string?> Hostname()
    {
        var hostname = new Option<string?>("--hostname")
        {
            Description = "This client's name in node logs. Nodes never connect to it. Default: 127.0.0.1.",
        };
        hostname.Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var name }] && Uri.CheckHostName(name) == UriHostNameType.Unknown)
                result.AddError($"--hostname {name} is not a host name or IP address.");
        });
        return hostname;
    }

    public static Option<TimeSpan?> Timeout() => new("--timeout")
    {
        Description = "Request timeout: 500ms, 3s, 1m. Default 3s.",
        CustomParser = argument => ParseDuration(argument, "--timeout"),
    };

    /// <param name="description">Says whose life it is.</param>
    public static Option<TimeSpan?> Ttl(string description) => new("--ttl")
    {
        Description = description,
        CustomParser = argument => ParseTtl(argument),
    };

    public static Option<string?> Bucket() => new("--bucket") { Description = "The bucket. Default: 'default'." };

    public static Option<int?> Number(string name, string description) => new(name) { Description = description };

    /// <summary>The given contacts by the addresses that the nodes there have for themselves, or the running nodes of the cluster in the folder.</summary>
    /// <exception cref="UsageException">There are no contacts, or one is not an address.</exception>
    /// <exception cref="FailedException">The cluster in the folder is not running.</exception>
    public static async Task<IReadOnlyList<NodeAddress>> ContactsAsync(
        ParseResult parsed, Option<string> dir, Option<string[]> contact, CancellationToken cancellation)
    {
        var hasDir = parsed.GetResult(dir) is { Implicit: false };
        var variable = hasDir ? null : Environment.GetEnvironmentVariable(Contacts.Variable);
        if (Contacts.Parse(parsed.GetValue(contact) ?? [], variable) is [_, ..] given)
            return await Contacts.OwnAddressesAsync(given, cancellation);
        var folder = new ClusterFolder(parsed.GetValue(dir)!);
        folder = LocalSites.In(folder).FirstOrDefault(folder);
        if (folder.Load() is not { } cluster)
            throw new UsageException($"there is no cluster in {folder.Path}: start one with 'dynamo up', or name a node with --contact host:port");
        // Another cluster may have the ports of nodes that do not run.
        var running = cluster.Present.Where(NodeProcesses.IsRunning).Select(n => Address(n.Address)).ToArray();
        return running.Length > 0 ? running
            : throw new FailedException($"the cluster in {folder.Path} is not running: start it with 'dynamo up', or name a node with --contact host:port");
    }

    /// <summary>Describes a word that is not text, but for the sign that replaces its bytes: two such keys, or values, would be one. Null: there is none.</summary>
    public static string? NoText(IEnumerable<string> words) =>
        words.Any(w => w.Contains('\uFFFD')) ? "an argument is not UTF-8: use --hex for binary keys and --value-file for binary values." : null;

    /// <summary>Describes the error in a command line; for an unknown command, lists the known ones.</summary>
    public static string Mistake(ParseResult parsed)
    {
        var parent = parsed.CommandResult.Command;
        if (parent.Subcommands.Count == 0) return WithoutTypes(parsed.Errors[0].Message) + QuotingHint(parsed);
        var known = string.Join(", ", parent.Subcommands.Select(c => c.Name));
        if (parsed.UnmatchedTokens is not [var word, ..]) return $"expected a command: {known}.";
        return $"'{word.ReplaceLineEndings(" ")}' is not a command: expected one of {known}.";
    }

    // Surplus words after a value are mostly its rest: a shell splits unquoted JSON at its spaces, and bash at its commas too.
    private static string QuotingHint(ParseResult parsed)
    {
        var hasValue = parsed.CommandResult.Command.Arguments.Any(argument => argument.Name == "value");
        var hasJson = parsed.Tokens.Any(token => token.Value is ['{' or '[', ..]);
        var isSplit = parsed.UnmatchedTokens is [not ['-', ..], ..] && (hasValue || hasJson);
        return isSplit ? """ Quote a value that has spaces or is JSON, as in '{"name": "Ada"}'.""" : "";
    }

    /// <summary>Describes a word that was meant as an option but is none; null: there is no such word. The parser takes it as a key or a value.</summary>
    public static string? UnknownOption(ParseResult parsed)
    {
        if (parsed.CommandResult.Command.Subcommands.Count > 0) return null;
        // Behind a lone -- all words are keys and values.
        var words = parsed.Tokens.TakeWhile(t => t.Type != TokenType.DoubleDash).ToHashSet<object>(ReferenceEqualityComparer.Instance);
        var taken = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(a => a.Tokens).Where(words.Contains).Select(t => t.Value);
        return taken.Concat(parsed.UnmatchedTokens).FirstOrDefault(w => OptionName().IsMatch(w)) is { } name
            ? $"there is no option {name}. If it is a key or a value, put a -- before it." : null;
    }

    [GeneratedRegex("^--[a-z][a-z0-9-]*$", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex OptionName();

    // The parser's messages name .NET types, and span lines with tabs; keep only the useful part.
    private static string WithoutTypes(string message)
    {
        var line = string.Join(' ', message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));
        var number = NoNumber().Match(line);
        if (number.Success) return $"{number.Groups["word"].Value} is not a {number.Groups["bits"].Value}-bit integer, for {number.Groups["name"].Value}.";
        var type = line.IndexOf(" as expected type", StringComparison.Ordinal);
        return $"{(type < 0 ? line : line[..type]).TrimEnd('.')}.";
    }

    [GeneratedRegex(@"^Cannot parse argument (?<word>'.*') for (option|command) '(?<name>.*?)' as expected type .*Int(?<bits>32|64)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex NoNumber();

    /// <summary>The command as given, without its arguments.</summary>
    public static string Of(ParseResult parsed)
    {
        var words = new List<string>();
        for (SymbolResult? at = parsed.CommandResult; at is CommandResult command; at = at.Parent)
            words.Insert(0, at.Parent is null ? "dynamo" : command.Command.Name);
        return string.Join(' ', words);
    }

    public static TimeSpan? ParseDuration(ArgumentResult argument, string option)
    {
        var text = argument.Tokens.Count == 1 ? argument.Tokens[0].Value : "";
        var digits = text.TrimEnd('m', 's');
        double? scale = text[digits.Length..] switch { "ms" => 1, "s" or "" => 1000, "m" => 60_000, _ => null };
        if (scale is { } unit && double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) && number * unit is >= 1 and <= 3_600_000)
            return TimeSpan.FromMilliseconds(number * unit);
        argument.AddError($"{option} {text} is not a duration from 1ms to 60m.");
        return null;
    }

    // Zero: never.
    private static TimeSpan? ParseTtl(ArgumentResult argument)
    {
        var text = argument.Tokens.Count == 1 ? argument.Tokens[0].Value : "";
        if (text == "never") return TimeSpan.Zero;
        var digits = text.TrimEnd('m', 's', 'h', 'd');
        double? scale = text[digits.Length..] switch { "ms" => 1, "s" => 1000, "m" => 60_000, "h" => 3_600_000, "d" => 86_400_000, _ => null };
        if (scale is { } unit && double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && number * unit is >= BucketOptions.MinTtlMs and <= BucketOptions.MaxTtlMs) return TimeSpan.FromMilliseconds(number * unit);
        argument.AddError($"--ttl {text} is not a duration from 1s to 36500d (units: ms, s, m, h, d) or never.");
        return null;
    }

    /// <exception cref="UsageException">The text is not an address.</exception>
    public static NodeAddress Address(string text)
    {
        try
        {
            return NodeAddress.Parse(text);
        }
        catch (FormatException e)
        {
            throw new UsageException(e.Message);
        }
    }
}
