using System.CommandLine;
using System.Text;
using Dynamo.Cli.Feed;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Client;

namespace Dynamo.Cli.Commands;

/// <summary>`dynamo watch`.</summary>
internal sealed class WatchCommand
{
    private static readonly TimeSpan PipeCheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly Option<string?> _bucket = CommandLine.Bucket();
    private readonly Option<string?> _prefix = new("--prefix") { Description = "Only keys that begin with this text." };

    private readonly Option<string?> _from = new("--from")
    {
        Description = "beginning (default: every key, then the changes), now, or a cursor.",
    };

    private readonly Option<string?> _cursorFile = new("--cursor-file")
    {
        Description = "Save the cursor in this file after each page is printed. If the file exists, it overrides --from. "
            + "The output must not be a pipe: use --exec.",
    };

    private readonly Option<string?> _exec = new("--exec")
    {
        Description = "Run this shell command for each page of changes, with the lines on its stdin. The cursor moves only "
            + "if it exits with 0; otherwise watch exits with 3.",
    };

    private readonly Option<bool> _untilCaughtUp =
        CommandLine.Flag("--until-caught-up", "End once the changes made so far are printed. Default: run until Ctrl-C.");

    private readonly SortTypeOption _sortType = SortTypeOption.ForOutput();
    private readonly ClusterOptions _cluster = new();
    private readonly Lock _writing = new();

    public static Command Create() => new WatchCommand().Build();

    private Command Build()
    {
        const string description = "Follows a bucket's change feed, and retries through outages. A line has tab-separated "
            + "fields: live or gone, the key, the sort key or nothing, and each sibling with control characters escaped. "
            + "--json prints exact values, contexts and cursors. See docs/use/feed.md.";
        _from.CompletionSources.Add(DynamoWatch.Beginning, DynamoWatch.Now);
        var command = new Command("watch", description)
        {
            _bucket, _prefix, _from, _cursorFile, _exec, _untilCaughtUp, _sortType,
        };
        _cluster.AddTo(command).SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var watch = WatchOf(parsed);
        var consumer = parsed.GetValue(_exec) is not { } shellText ? null
            // An unset shell variable must not skip every page.
            : string.IsNullOrWhiteSpace(shellText) ? throw new UsageException("--exec is empty: give a shell command")
            : new PageCommand(shellText);
        if (consumer is null && parsed.GetValue(_cursorFile) is not null && StandardOutput.IsPipe)
        {
            throw new UsageException(
                "--cursor-file would skip the lines that the pipe's reader loses in a crash: "
                + "run the reader with --exec, or redirect the output to a file");
        }
        var file = parsed.GetValue(_cursorFile) is { } path ? CursorFile.Open(path) : null;
        var (isJson, types) = (_cluster.IsJson(parsed), _sortType.Of(parsed));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        // An idle feed prints nothing, so no write would notice that a reader such as `head` has ended.
        await using var pipeCheck = new Timer(_ => EndIfUnread(ended), null, PipeCheckInterval, PipeCheckInterval);
        var output = new StreamWriter(StandardOutput.Open(), new UTF8Encoding(false), 64 << 10);
        FeedFollower? follower = null;
        try
        {
            var dynamo = await ConnectAsync(parsed, ended.Token);
            follower = new FeedFollower(next => dynamo.WatchAsync(next), PrintAsync, Warn, file) { Clock = dynamo.Clock };
            await follower.RunAsync(watch, ended.Token);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            if (!cancellation.IsCancellationRequested) return ExitCodes.Done;
        }
        catch (IOException e) when (StandardOutput.IsBrokenPipe(e))
        {
            return ExitCodes.Done;
        }
        if (file is null && !isJson && follower?.Cursor is { } cursor) Warn($"resume with --from {cursor}");
        if (watch.UntilCaughtUp) cancellation.ThrowIfCancellationRequested();
        return ExitCodes.Done;

        // A write to a full pipe cannot be cancelled, and must not hold up Ctrl-C.
        Task PrintAsync(FeedPage page) => consumer is null ? Task.Run(() => Print(page), ended.Token).WaitAsync(ended.Token)
            : page.Changes.Count > 0 ? consumer.RunAsync(LinesOf(page), ended.Token) : Task.CompletedTask;

        IEnumerable<string> LinesOf(FeedPage page) => isJson ? FeedText.Json(page) : FeedText.Lines(page, types);

        void Print(FeedPage page)
        {
            using var turn = _writing.EnterScope();
            foreach (var line in LinesOf(page)) output.WriteLine(line);
            output.Flush();
            // After a power failure, the saved cursor must not be ahead of the output.
            if (file is not null && page.Changes.Count > 0) StandardOutput.FlushToDisk();
        }
    }

    private DynamoWatch WatchOf(ParseResult parsed) => new(parsed.GetValue(_bucket) ?? "default")
    {
        Prefix = Encoding.UTF8.GetBytes(parsed.GetValue(_prefix) ?? ""),
        // An unset shell variable must not restart the feed.
        From = parsed.GetValue(_from) is "" ? throw new UsageException("--from is empty: give beginning, now or a cursor")
            : parsed.GetValue(_from) ?? DynamoWatch.Beginning,
        UntilCaughtUp = parsed.GetValue(_untilCaughtUp),
    };

    private async Task<DynamoClient> ConnectAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var contacts = await _cluster.ContactsAsync(parsed, cancellation);
        return await Connections.ClientAsync(
            _cluster.Client(parsed) with { Contacts = [.. contacts], Timeout = _cluster.Timeout(parsed) }, cancellation);
    }

    private void EndIfUnread(CancellationTokenSource ended)
    {
        if (!_writing.TryEnter()) return;
        if (StandardOutput.IsClosed) _ = ended.CancelAsync();
        _writing.Exit();
    }

    private static void Warn(string line) => Console.Error.WriteLine($"dynamo: {TerminalText.Line(line)}");
}
