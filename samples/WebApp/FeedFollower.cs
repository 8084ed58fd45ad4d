using Dynamo.Client;
using Dynamo.Core.Errors;

namespace WebApp;

/// <summary>Follows a change feed. Resumes after an outage, and starts over if the cursor has expired.</summary>
internal abstract class FeedFollower(ILogger log) : BackgroundService
{
    /// <summary>Applies pages, from the last cursor if there is one.</summary>
    protected abstract Task FollowAsync(CancellationToken stop);

    protected abstract Task ForgetCursorAsync(CancellationToken stop);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        for (var isCursorInvalid = false; ;)
        {
            try
            {
                if (isCursorInvalid) await ForgetCursorAsync(stoppingToken);
                isCursorInvalid = false;
                await FollowAsync(stoppingToken);
            }
            catch (DynamoException e)
            {
                // After any other failure, such as a missing quorum or an unavailable cluster, the cursor still holds.
                isCursorInvalid |= e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor;
                log.LogWarning("The feed is interrupted: {Reason}", e.Message);
                await Task.Delay(TimeSpan.FromSeconds(e.Code == FailureCodes.NoFeed ? 10 : 1), stoppingToken);
            }
        }
    }
}
