using Dynamo.Core.Errors;
using Dynamo.Core.Feeds;

namespace Dynamo.Client.Indexes;

/// <summary>
/// One consumer of some slices of a feed for all the indexes that a node has caught up with. An index that builds or fails follows by
/// itself, so it holds up no other. Thread-safe.
/// </summary>
internal sealed class SharedFeed(DynamoClient client)
{
    private readonly Lock _lock = new();
    private readonly List<Member> _joining = [];
    private TaskCompletionSource _wake = new();
    private bool _isRunning;

    /// <summary>Applies pages until the session's position is no longer valid, or it must follow by itself again.</summary>
    public Task FollowAsync(FollowerSession session)
    {
        var member = new Member(session, new());
        bool wasRunning;
        lock (_lock)
        {
            _joining.Add(member);
            (wasRunning, _isRunning) = (_isRunning, true);
        }
        if (wasRunning) Wake();
        else _ = RunAsync();
        return member.Left.Task;
    }

    /// <summary>Call after a member's <see cref="AskedRounds.NextAsync"/>.</summary>
    public void Wake() => Interlocked.Exchange(ref _wake, new()).SetResult();

    private async Task RunAsync()
    {
        var members = new List<Member>();
        while (TryAdmit(members))
        {
            var following = FollowUntilChangeAsync(members);
            await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (following.IsCompletedSuccessfully) continue;
            // The cursor may be one member's fault, which each finds out by itself.
            var isOfCursor = following.Exception?.InnerException
                is DynamoException { Code: FailureCodes.CursorExpired or FailureCodes.BadCursor };
            foreach (var member in members) member.Left.SetFromTask(isOfCursor ? Task.CompletedTask : following);
            members.Clear();
        }
    }

    private bool TryAdmit(List<Member> members)
    {
        lock (_lock)
        {
            members.AddRange(_joining);
            _joining.Clear();
            return _isRunning = members.Count > 0;
        }
    }

    private bool HasJoiners()
    {
        lock (_lock) return _joining.Count > 0;
    }

    private async Task FollowUntilChangeAsync(List<Member> members)
    {
        var from = FeedCursor.Min(members.Select(member => member.Session.At.Cursor)) ?? DynamoWatch.Beginning;
        foreach (var member in members) member.Session.Rounds.Begin();
        var hasCaughtUp = false;
        var pages = new FeedPages(client, members[0].Session.Watch with { From = from }, CancellationToken.None);
        await using var _ = pages.ConfigureAwait(false);
        while (members.Count > 0)
        {
            var wake = Volatile.Read(ref _wake).Task;
            if (HasJoiners() || (hasCaughtUp && members.Exists(member => member.Session.Rounds.IsAsked))) return;
            var page = await pages.NextAsync(wake).ConfigureAwait(false);
            hasCaughtUp |= page is { IsCaughtUp: true };
            var steps = members.ConvertAll(member => (Member: member, Applying: member.Session.TryApplyAsync(page)));
            foreach (var (member, applying) in steps)
            {
                await ((Task)applying).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (applying.IsCompletedSuccessfully && await applying.ConfigureAwait(false)) continue;
                members.Remove(member);
                member.Left.SetFromTask(applying);
            }
        }
    }

    private sealed record Member(FollowerSession Session, TaskCompletionSource Left);
}
