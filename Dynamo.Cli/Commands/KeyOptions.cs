using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Commands;

/// <summary>What put, get and delete have in common: the key, the quorum, the contacts.</summary>
/// <param name="isCollection">The key names all its items, so it takes no sort key.</param>
/// <param name="isDataType">A linearizable bucket cannot hold the value.</param>
internal sealed class KeyOptions(
    bool isWrite = false, bool isPlainRead = false, bool isCollection = false, bool isDataType = false)
{
    private readonly Argument<string> _key = new("key") { Description = "The key, as text (or as hex with --hex)." };
    private readonly Option<bool> _hex = CommandLine.Hex();
    private readonly SortOptions? _sort = isCollection ? null : new();
    private readonly Option<string?> _bucket = CommandLine.Bucket();
    private readonly Option<string> _dir = CommandLine.Dir();
    private readonly Option<string[]> _contact = CommandLine.Contact();
    private readonly Option<string?> _hostname = CommandLine.Hostname();
    private readonly Option<TimeSpan?> _timeout = CommandLine.Timeout();
    private readonly QuorumFlags _quorum = new();
    private readonly StaleOption _stale = new();

    private readonly Option<bool> _linearizable =
        CommandLine.Flag("--require-linearizable", "Fail, and write nothing, unless the bucket is linearizable.");

    private readonly Option<string?> _waitFor = new Option<string?>("--wait-for")
    {
        Description = "Other data centres that must confirm the write.",
    }.AcceptOnlyFromAmong("none", "one", "all");

    public Option<bool> Json { get; } = CommandLine.Json();

    public Command AddTo(Command command)
    {
        command.Arguments.Insert(0, _key);
        Option[] all = [_hex, .. _sort?.All ?? [], _bucket, .. _quorum.All, _timeout, _contact, _dir, _hostname, Json];
        foreach (var option in all) command.Options.Add(option);
        if (isWrite) command.Options.Add(_waitFor);
        if (!isDataType) command.Options.Add(_linearizable);
        if (isPlainRead) command.Options.Add(_stale.Flag);
        return command;
    }

    public DynamoKey Key(ParseResult parsed) =>
        KeySyntax.Parse(KeyText(parsed).Key, parsed.GetValue(_hex), Bucket(parsed), _sort?.Of(parsed));

    public async Task PrintNotFoundAsync(ParseResult parsed, DynamoClient dynamo, CancellationToken cancellation)
    {
        var text = KeyText(parsed);
        var hint = !parsed.GetValue(_hex) && KeySyntax.LooksBinary(text.Key) ? " (for a binary key, add --hex)"
            : _sort?.MayNeedHex(parsed) is true ? " (for a binary sort key, add --sort-type hex)" : "";
        if (Key(parsed).Sort is null && await TryReadFirstItemAsync(parsed, dynamo, cancellation) is not null)
            hint = " (the key has items: 'dynamo query' prints them, and 'dynamo delete-items' deletes them)";
        await Console.Error.WriteLineAsync(
            $"dynamo: not found: {TerminalText.Line($"{text} in bucket {Bucket(parsed)}")}{hint}");
    }

    /// <summary>Reads one page for a hint to the user.</summary>
    /// <returns>Null: the page is empty, or the query has failed.</returns>
    private async Task<DynamoItem?> TryReadFirstItemAsync(
        ParseResult parsed, DynamoClient dynamo, CancellationToken cancellation)
    {
        var page = await DynamoResult.OfAsync(
            dynamo.QueryPageAsync(new(Key(parsed)) { Limit = 1 }, "", Settings(parsed), cancellation));
        return page.Value?.Items is [var item] ? item : null;
    }

    public KeyName KeyText(ParseResult parsed) => new(parsed.GetValue(_key)!, _sort?.Text(parsed));

    public RequestSettings Settings(ParseResult parsed) => _quorum.Of(parsed) with
    {
        WaitFor = isWrite && parsed.GetValue(_waitFor) is { } wait ? Enum.Parse<DatacenterWait>(wait, ignoreCase: true) : default,
        RequireLinearizable = !isDataType && parsed.GetValue(_linearizable),
        AllowStale = isPlainRead ? _stale.Of(parsed) : false,
    };

    /// <inheritdoc cref="CommandLine.ContactsAsync"/>
    public async Task<DynamoClientOptions> ClientAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var options = new DynamoClientOptions
        {
            Contacts = [.. await CommandLine.ContactsAsync(parsed, _dir, _contact, cancellation)],
            Tls = TlsFromEnvironment.Read(),
        };
        if (parsed.GetValue(_hostname) is { } hostname) options = options with { Hostname = hostname };
        return parsed.GetValue(_timeout) is { } limit ? options with { Timeout = limit } : options;
    }

    private string Bucket(ParseResult parsed) => parsed.GetValue(_bucket) ?? "default";
}
