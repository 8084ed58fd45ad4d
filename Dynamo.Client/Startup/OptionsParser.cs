using System.Collections.Immutable;
using System.Globalization;
using Dynamo.Client.Syntax;
using Dynamo.Core.Membership;
using Microsoft.Extensions.Configuration;

namespace Dynamo.Client.Startup;

/// <summary>Reads client options from a connection string or a configuration section, by the same names.</summary>
internal static class OptionsParser
{
    private static readonly DynamoTls NoTls = new("");
    private static readonly string[] Lists = ["Contacts", "Failover"];

    private static readonly Dictionary<string, Func<DynamoClientOptions, string, DynamoClientOptions>> Setters =
        new(StringComparer.OrdinalIgnoreCase)
        {
            ["Contacts"] = (o, text) => o with { Contacts = [.. o.Contacts, .. Split(text).Select(NodeAddress.Parse)] },
            ["Failover"] = (o, text) => text == "" ? o : o with { Failover = [.. o.Failover, text] },
            ["Timeout"] = (o, text) => o with { Timeout = Duration(text) },
            ["AttemptTimeout"] = (o, text) => o with { AttemptTimeout = Duration(text) },
            ["RefreshInterval"] = (o, text) => o with { RefreshInterval = Duration(text) },
            ["ResendsPuts"] = (o, text) => o with { ResendsPuts = Value<bool>(text, "true or false") },
            ["ContinuesInline"] = (o, text) => o with { ContinuesInline = Value<bool>(text, "true or false") },
            ["AvoidsSlowNodes"] = (o, text) => o with { AvoidsSlowNodes = Value<bool>(text, "true or false") },
            ["HedgeBudget"] = (o, text) => o with { HedgeBudget = Value<double>(text, "a number such as 0.02") },
            ["MaxInFlight"] = (o, text) => o with { MaxInFlight = Value<int>(text, "a whole number") },
            ["Hostname"] = (o, text) => o with { Hostname = text },
            ["Tls:Certificate"] = (o, text) => o with { Tls = (o.Tls ?? NoTls) with { Certificate = text } },
            ["Tls:Key"] = (o, text) => o with { Tls = (o.Tls ?? NoTls) with { Key = text } },
            ["Tls:Password"] = (o, text) => o with { Tls = (o.Tls ?? NoTls) with { Password = text } },
            ["Tls:Authorities"] = (o, text) => o with { Tls = (o.Tls ?? NoTls) with { Authorities = text } },
            ["Tls:Revoked"] = (o, text) => o with { Tls = (o.Tls ?? NoTls) with { Revoked = text } },
        };

    public static DynamoClientOptions Parse(string? connectionString)
    {
        var parts = Split(connectionString ?? "");
        ImmutableArray<NodeAddress> contacts = [.. parts.TakeWhile(p => !p.Contains('=')).Select(NodeAddress.Parse)];
        var options = new DynamoClientOptions { Contacts = contacts };
        for (var i = contacts.Length; i < parts.Length; i++)
        {
            // The message does not quote the part, which may be the rest of a password.
            options = parts[i].Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value]
                ? With(options, name, value)
                : throw new FormatException($"part {i + 1} of the connection string is not name=value: "
                    + "addresses come first, and a value cannot contain a comma or semicolon");
        }
        return Complete(options, "the connection string");
    }

    public static DynamoClientOptions Read(IConfiguration configuration)
    {
        var section = configuration as IConfigurationSection;
        var options = string.IsNullOrEmpty(section?.Value) ? new DynamoClientOptions() : Parse(section.Value);
        foreach (var (name, value) in configuration.AsEnumerable(makePathsRelative: true))
            if (value is not null && name.Length > 0 && !IsList(name)) options = With(options, name, value);

        foreach (var name in Lists)
            options = ItemsOf(configuration.GetSection(name)).Aggregate(options, (known, item) => With(known, name, item));
        return Complete(options, $"the configuration section '{section?.Path}'");
    }

    // One string, as from an environment variable, replaces the array of a file.
    private static IEnumerable<string> ItemsOf(IConfigurationSection list) =>
        list.Value is { Length: > 0 } text ? [text] : list.GetChildren().Select(child => string.Join(',', ItemsOf(child)));

    private static bool IsList(string name) => Lists.Contains(name.Split(':')[0], StringComparer.OrdinalIgnoreCase);

    private static DynamoClientOptions With(DynamoClientOptions options, string name, string value)
    {
        if (!Setters.TryGetValue(name, out var set))
            throw new FormatException($"unknown client option '{name}'; allowed: {string.Join(", ", Setters.Keys)}");
        try
        {
            return set(options, value);
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw new FormatException($"{name}: {e.Message}", e);
        }
    }

    private static DynamoClientOptions Complete(DynamoClientOptions options, string source) =>
        options.Contacts.IsEmpty ? throw new FormatException($"{source} is missing or has no contact (host:port)")
        : options.Tls is { Certificate: "" } ? throw new FormatException($"{source} lacks Tls:Certificate")
        : options.Checked();

    private static string[] Split(string text) =>
        text.Split([',', ';'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    // TimeSpan.Parse alone would read "3" as three days.
    private static TimeSpan Duration(string text) =>
        DurationText.Milliseconds(text) is { } ms ? TimeSpan.FromMilliseconds(ms)
        : text.AsSpan().Count(':') == 2 && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time
        : throw new FormatException($"expected a duration such as 500ms, 3s or 00:00:03 (got '{text}')");

    private static T Value<T>(string text, string expected)
        where T : IParsable<T> =>
        !text.Contains(',') && T.TryParse(text, CultureInfo.InvariantCulture, out var value)
            ? value : throw new FormatException($"expected {expected} (got '{text}')");
}
