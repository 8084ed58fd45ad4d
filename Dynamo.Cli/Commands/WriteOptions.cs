using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Timing;

namespace Dynamo.Cli.Commands;

/// <summary>Options of put and delete: the source of the write's context (read first, given, or none), and resending.</summary>
internal sealed class WriteOptions(bool isDelete = false)
{
    private readonly Option<string?> _context = new("--context") { Description = "Replace the versions in this context, from an earlier get or put. Default: read the key first." };
    private readonly Option<bool> _blind = CommandLine.Flag("--blind", isDelete
        ? "Refused if the key exists: a delete without a context removes nothing."
        : "Write without a context; existing values remain as siblings.");

    private readonly Option<bool> _ifUnchanged = CommandLine.Flag(
        "--if-unchanged",
        "Write only if the key is unchanged since --context was read, which it needs. Exact with --require-linearizable.");

    private readonly Option<bool> _resend = CommandLine.Flag(
        "--resend",
        "If a node does not respond, resend the write to another replica. "
        + "If the first attempt was stored and already replaced, its value reappears as a sibling.");

    public Command AddTo(Command command)
    {
        command.Options.Add(_context);
        command.Options.Add(_blind);
        command.Options.Add(_ifUnchanged);
        command.Options.Add(_resend);
        return command;
    }

    public bool IsIfUnchanged(ParseResult parsed) => parsed.GetValue(_ifUnchanged);

    /// <summary>The write says how it takes what the key holds.</summary>
    public bool IsAny(ParseResult parsed) => parsed.GetValue(_context) is not null || parsed.GetValue(_blind) || parsed.GetValue(_ifUnchanged);

    /// <summary>Repeats a write that reads its own context, if it meets a conflict in a linearizable bucket.</summary>
    public Task<T> RunAsync<T>(
        ParseResult parsed, DynamoClient dynamo, Func<Task<T>> readAndWrite, CancellationToken cancellation) =>
        IsAny(parsed) ? readAndWrite() : new Conflicts(dynamo.Clock, cancellation).RunAsync(readAndWrite);

    public DynamoClientOptions Over(ParseResult parsed, DynamoClientOptions options) => options with { ResendsPuts = parsed.GetValue(_resend) };

    /// <returns>Null: the command must read the key's context.</returns>
    public DynamoContext? GivenContext(ParseResult parsed)
    {
        var given = parsed.GetValue(_context);
        if (given is not null && parsed.GetValue(_blind)) throw new UsageException("--context and --blind cannot be combined");
        if (parsed.GetValue(_blind) && parsed.GetValue(_ifUnchanged)) throw new UsageException("--blind and --if-unchanged cannot be combined");
        if (parsed.GetValue(_blind)) return DynamoContext.None;
        if (given is not null) return DynamoContext.Parse(given);
        if (IsIfUnchanged(parsed))
            throw new UsageException("--if-unchanged needs --context: pass the context that your get or put printed with --json");
        return null;
    }

    /// <summary>Reads the key before the write. Only a delete learns whether the key has a value.</summary>
    public async Task<GetResult> ReadAsync(
        DynamoClient dynamo, DynamoKey key, RequestSettings settings, CancellationToken cancellation)
    {
        try
        {
            var got = isDelete
                ? await dynamo.TryGetAsync(key, RequestSettings.Fresh(settings), cancellation)
                : await dynamo.TryGetContextAsync(key, settings, cancellation);
            return got.OrThrow();
        }
        catch (DynamoException e) when (e.IsTransient)
        {
            throw new FailedException(
                $"the key's context could not be read: {e.Message}. Nothing was written; "
                + $"--context{(isDelete ? "" : " or --blind")} writes without reading", e);
        }
    }
}
