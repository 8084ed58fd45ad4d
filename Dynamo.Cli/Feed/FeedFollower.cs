using Dynamo.Cli.Bulk;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Core.Access;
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
    private bool _isInOutage;

    public ClientClock Clock { get; init; } = ClientClock.Real;

    /// <summary>Resumes after the last page that was printed; null: there was none, and no saved cursor.</summary>
    public string? Cursor { get; private set; } = file?.Cursor;

    /// <exception cref="UsageException">The bucket has no feed, or the cursor is invalid.</exception>
    /// <exception cref="FailedException">The cursor has expired, or cannot be saved.</exception>
    public async Task RunAsync(DynamoWatch watch, CancellationToken cancellation)
    {
        var retry = new Retry(Clock, cancellation);
        try
        {
            var isOver = false;
            while (!isOver) isOver = await retry.RunAsync(() => FollowAsync(watch, cancellation));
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

    /// <returns>False: a new outage has begun, whose backoff starts afresh.</returns>
    private async Task<bool> FollowAsync(DynamoWatch watch, CancellationToken cancellation)
    {
        try
        {
            await foreach (var page in open(watch with { From = Cursor ?? watch.From }).WithCancellation(cancellation))
            {
                await print(page);
                file?.Save(page.Cursor);
                Cursor = page.Cursor;
                // Only progress ends an outage.
                if (page.IsCaughtUp || page.Changes.Count > 0) _isInOutage = false;
            }
            return true;
        }
        catch (DynamoException e) when (e.IsTransient && !_isInOutage)
        {
            _isInOutage = true;
            warn($"{e.Message}; retrying");
            return false;
        }
    }
}
