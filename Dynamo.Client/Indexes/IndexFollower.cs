using Dynamo.Core.Errors;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;

namespace Dynamo.Client.Indexes;

/// <summary>
/// Follows a bucket's feed for one index. It deletes an entry only as a sweep does, so followers need no coordination: a late
/// one only adds entries that lookups ignore, and every checkpoint is a valid place to resume.
/// </summary>
internal sealed class IndexFollower(DynamoClient client, IndexDefinition definition, IndexHost host, EntryWriter writer)
{
    public DynamoClient Client => client;

    public IndexDefinition Definition => definition;

    public IndexHost Host => host;

    public EntryWriter Writer => writer;

    /// <summary>The owner of slices keeps its position in memory, and reports it. Null: it follows all, and saves it.</summary>
    public SliceSet? Slices { get; init; }

    /// <summary>Null: the index has a consumer of its own.</summary>
    public SharedFeed? SharedFeed { get; init; }

    public AskedRounds Rounds { get; } = new();

    /// <summary>The position that was last reached or read; null: unknown.</summary>
    public IndexCheckpoint? Position { get; set; }

    /// <summary>Follows the feed from the checkpoint, or from the beginning if there is none or its feed has ended.</summary>
    /// <param name="applied">Called after each page; null: the first caught-up page ends the call.</param>
    /// <param name="stop">Ends the call.</param>
    public async Task FollowAsync(Action<FeedPage>? applied, CancellationToken stop)
    {
        var expired = "";
        while (true)
        {
            var isNew = Position is null;
            var (start, saved) = await ResumeAsync(stop).ConfigureAwait(false);
            if (start.Cursor == expired) start = start with { Cursor = DynamoWatch.Beginning };
            var session = new FollowerSession(this, start, saved, stop)
            {
                IsFirst = isNew && saved is null,
                UntilCaughtUp = applied is null,
                Applied = applied,
            };
            try
            {
                if (!await TryFollowAloneAsync(session, stop).ConfigureAwait(false)) continue;
                if (session.UntilCaughtUp) return;
                await SharedFeed!.FollowAsync(session).ConfigureAwait(false);
            }
            catch (DynamoException e)
                when (e.Code is FailureCodes.CursorExpired or FailureCodes.BadCursor && start.Cursor != DynamoWatch.Beginning)
            {
                host.CannotResume(e.Message);
                expired = start.Cursor;
            }
        }
    }

    private async Task<(IndexCheckpoint Start, IndexCheckpoint? Saved)> ResumeAsync(CancellationToken stop)
    {
        var store = await IndexStore.OpenAsync(client, definition, stop).ConfigureAwait(false);
        var beginning = store.Beginning;
        var saved = Slices is not null && Position?.IsOfBuild(beginning) == true ? Position
            : (await store.ReadCheckpointAsync().ConfigureAwait(false)).Checkpoint;
        var start = saved is null ? beginning : saved with { Origin = beginning.Origin, Fill = beginning.Fill, Build = beginning.Build };
        Position = start;
        if (definition.IsRetiredIn(store.State))
            throw DynamoUnavailableException.IndexNotReady($"the index {definition} has been changed or dropped");
        return store.WhyBlocked is { } reason ? throw DynamoUnavailableException.IndexNotReady($"index {definition}: {reason}")
            : (start, saved);
    }

    /// <returns>True: the session has caught up, and ends or can share its feed. False: its position is no longer valid.</returns>
    private async Task<bool> TryFollowAloneAsync(FollowerSession session, CancellationToken stop)
    {
        Rounds.Begin();
        var pages = new FeedPages(client, session.Watch, stop);
        await using var _ = pages.ConfigureAwait(false);
        while (await session.TryApplyAsync(await pages.NextAsync().ConfigureAwait(false)).ConfigureAwait(false))
            if (session.HasCaughtUp && (session.UntilCaughtUp || SharedFeed is not null)) return true;
        return false;
    }
}
