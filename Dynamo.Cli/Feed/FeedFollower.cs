using Dynamo.Cli.Bulk;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Core.Errors;

namespace Dynamo.Cli.Feed;

/// <summary>Prints a feed's pages, saves the cursor after each, and resumes after an outage.</summary>
/// <param name="open">Starts an enumeration.</param>
/// <param name="print">Returns once the page's output is flushed.</param>
/// <param name="warn">Gets one line per outage.</param>
/// <param name="file">If it has a cursor, the feed resumes there.</param>
internal sealed class FeedFollower(
    Func<DynamoWatch, IAsyncEnumerable<FeedPage>> open, Func<FeedPage, Task> print, Action<string> warn, CursorFile? file)
{
    private const int FirstPauseMs = 50;
    private const int MaxPauseMs = 2000;

    /// <summary>Resumes after the last page that was printed; null: there was none, and no saved cursor.</summary>
    public string? Cursor { get; private set; } = file?.Cursor;

    /// <exception cref="UsageException">The bucket has no feed, or the cursor is invalid.</exception>
    /// <exception cref="FailedException">The cursor has expired, or cannot be saved.</exception>
    public async Task RunAsync(DynamoWatch watch, CancellationToken cancellation)
    {
        for (var pauseMs = 0; ;)
        {
            try
            {
                await foreach (var page in open(watch with { From = Cursor ?? watch.From }).WithCancellation(cancellation))
                {
                    await print(page);
                    file?.Save(page.Cursor);
                    Cursor = page.Cursor;
                    // Only progress ends an outage.
                    if (page.IsCaughtUp || page.Changes.Count > 0) pauseMs = 0;
                }
                return;
            }
            catch (DynamoException e) when (Retry.IsTransient(e))
            {
                if (pauseMs == 0) warn($"{e.Message}; retrying");
                pauseMs = Math.Clamp(2 * pauseMs, FirstPauseMs, MaxPauseMs);
                await Task.Delay(Random.Shared.Next(pauseMs / 2, pauseMs), cancellation);
            }
            catch (DynamoBadRequestException e) when (e.Code == FailureCodes.NoFeed)
            {
                var command = $"dynamo admin bucket {ShellQuoting.Quote(watch.Bucket)} --feed 24h";
                throw new UsageException($"bucket {watch.Bucket} has no feed: turn it on with '{command}'", e);
            }
            catch (DynamoBadRequestException e) when (e.Code == FailureCodes.BadCursor)
            {
                throw new UsageException($"{(file?.Cursor is null ? "--from" : file.Name)}: {e.Message}", e);
            }
            catch (DynamoCursorExpiredException e)
            {
                var first = file?.Cursor is null ? "" : $"delete {file.Name}, and ";
                throw new FailedException($"{e.Message} ({first}use --from beginning)", e);
            }
        }
    }
}
