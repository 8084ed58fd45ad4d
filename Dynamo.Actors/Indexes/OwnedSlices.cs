using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Timing;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Protocol;

namespace Dynamo.Actors.Indexes;

/// <summary>Follows the slices that a node has of one index, as they change. Thread-safe.</summary>
/// <param name="feedOf">The node's shared consumer for some slices of the bucket; null: for the whole feed.</param>
internal sealed class OwnedSlices(
    DynamoClient client, FieldDefinition definition, IndexHost host, Func<SliceSet, SharedFeed> feedOf, CancellationToken stop)
{
    private volatile Run? _run;
    private volatile string _failure = "";

    public EntryWriter Writer { get; } = new(definition, host);

    /// <summary>Empty while the node makes progress.</summary>
    public string Failure => _failure;

    public SliceProgress? Progress => _run is { Follower.Position: { } position } run ? new(run.Slices, position) : null;

    public SliceSet Slices => _run?.Slices ?? default;

    /// <summary>Call in the keeper's turns. Slices that the node gains start at the saved checkpoint.</summary>
    /// <returns>Ends with the work that this call has begun, if any.</returns>
    public Task Assign(SliceSet slices)
    {
        var former = _run;
        if (slices == Slices) return Task.CompletedTask;
        former?.Stop.CancelInline();
        (_run, _failure) = (null, "");
        if (slices.IsEmpty) return Task.CompletedTask;
        var follower = new IndexFollower(client, definition, host, Writer)
        {
            Slices = slices,
            SharedFeed = feedOf(slices),
            Position = former?.Slices.Includes(slices) == true ? former.Follower.Position : null,
        };
        return FollowAsync(_run = new(slices, follower, CancellationTokenSource.CreateLinkedTokenSource(stop)));
    }

    /// <returns>The slices that have all earlier writes; none if that has taken too long.</returns>
    public async Task<SliceSet> CatchUpAsync()
    {
        if (_run is not { } run) return default;
        var round = run.Follower.Rounds.NextAsync();
        run.Follower.SharedFeed!.Wake();
        return await Task.WhenAny(round, client.PauseAsync(SlicesCatchUp.MaxWait, stop)) == round ? run.Slices : default;
    }

    private async Task FollowAsync(Run run)
    {
        await IndexLoops.RunAsync(client, host, run.Stop, AttemptAsync);

        async Task AttemptAsync()
        {
            try
            {
                await run.Follower.FollowAsync(_ => Note(""), run.Stop.Token);
            }
            catch (DynamoException e)
            {
                Note(e.Message);
                throw;
            }
        }

        void Note(string failure)
        {
            if (_run == run) _failure = failure;
        }
    }

    private sealed record Run(SliceSet Slices, IndexFollower Follower, CancellationTokenSource Stop);
}
