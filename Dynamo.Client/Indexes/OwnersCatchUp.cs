using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Indexes;

/// <summary>Asks the members until each slice of a declared index has had a round that began after the call.</summary>
internal sealed class OwnersCatchUp(DynamoClient client, SlicesCatchUp request, CancellationToken stop)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    private readonly TaskCompletionSource _done = new();
    private ulong _covered;

    /// <summary>Never ends while a slice has no owner. Cancel it afterwards, to end the other requests.</summary>
    public Task RunAsync(IEnumerable<Member> members)
    {
        foreach (var member in members) _ = AskAsync(member);
        return _done.Task;
    }

    private async Task AskAsync(Member member)
    {
        while (!_done.Task.IsCompleted)
        {
            var slices = await client.CatchUpSlicesAsync(member, request, stop).ConfigureAwait(false);
            if ((Interlocked.Or(ref _covered, slices.Bits) | slices.Bits) == SliceSet.All.Bits) _done.TrySetResult();
            else await client.PauseAsync(RetryPause, stop).ConfigureAwait(false);
        }
    }
}
