using System.CommandLine;
using Dynamo.Cli.Bulk;
using Dynamo.Cli.Options;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>Options shared by import and export.</summary>
internal sealed class BulkOptions
{
    public const int MaxInFlight = 1000;

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);
    private readonly ClusterOptions _cluster = new();

    private readonly Option<string?> _format = new("--format")
    {
        Description = "jsonl or csv. Default: by file extension; else import detects it, and export writes jsonl.",
    };

    private readonly Option<int?> _inFlight = CommandLine.Number(
        "--in-flight", $"Limits the keys in flight, 1 to {MaxInFlight}, to leave capacity for other clients. Default: full speed.");

    private readonly Option<int?> _r = CommandLine.Number("--r", "Read quorum.");

    public Command AddTo(Command command)
    {
        _format.AcceptOnlyFromAmong(FileFormat.JsonLines, FileFormat.Csv);
        foreach (var option in (Option[])[_format, _inFlight, _r]) command.Options.Add(option);
        _cluster.AddTo(command).Options.Single(option => option.Name == "--timeout").Description =
            $"How long a request is retried before the command stops. Default {DefaultTimeout.TotalSeconds}s.";
        return command;
    }

    public bool IsJson(ParseResult parsed) => _cluster.IsJson(parsed);

    public string? Format(ParseResult parsed, string path) => parsed.GetValue(_format) ?? FileFormat.Of(path);

    /// <returns>Null: no limit was given.</returns>
    public int? InFlight(ParseResult parsed) => parsed.GetValue(_inFlight) is null or (>= 1 and <= MaxInFlight)
        ? parsed.GetValue(_inFlight)
        : throw new UsageException($"--in-flight must be between 1 and {MaxInFlight} (got {parsed.GetValue(_inFlight)})");

    public TimeSpan Timeout(ParseResult parsed) => _cluster.Timeout(parsed, DefaultTimeout);

    public RequestSettings Settings(ParseResult parsed) => new(R: parsed.GetValue(_r), Timeout: Timeout(parsed)) { AllowStale = false };

    public async Task<DynamoClient> ConnectAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var options = _cluster.Client(parsed) with
        {
            Contacts = [.. await _cluster.ContactsAsync(parsed, cancellation)],
            Timeout = Timeout(parsed),
            // A resent put keeps its id and merges with the first copy. A new put would become its sibling.
            ResendsPuts = true,
        };
        return await Connections.ClientAsync(options, cancellation);
    }
}
