using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Reaper;

/// <summary>
/// Starts a round for each linearizable key whose value has expired, or whose proposal was abandoned. A burial under the
/// value's own dot would let a renewal succeed after a get has found the key absent.
/// </summary>
internal sealed class DueRounds(DynamoSettings settings, ActorSystem system)
{
    private const int MaxInFlight = 32;

    public ClusterView View { get; set; } = new(settings.Node.Id, ClusterState.Empty, []);

    /// <summary>Skips the keys that another node coordinates. A key whose round fails stays due.</summary>
    /// <remarks>Reads <see cref="View"/> only before its first await.</remarks>
    public async Task RunAsync(IEnumerable<StorageKey> due)
    {
        var view = View;
        StorageKey[] own = [.. due.Where(key => Coordinates(view, key))];
        if (own.Length == 0) return;
        var coordinator = NodePaths.Of(system, view.Self, view.AddressOf(view.Self)!.Value, NodePaths.Coordinator);
        foreach (var chunk in own.Chunk(MaxInFlight))
        {
            var replies = await Task.WhenAll(chunk.Select(key => coordinator.Ask<ClientReplies>(
                new AdoptRequest(0, key, VersionSet.Empty, TimeoutMs: 0), 2 * settings.Request.Timeout)));
            // Without a majority, the other keys would take a timeout each.
            if (replies.All(batch => batch.Replies[0] is RequestFailed { Kind: not FailureKind.ConditionFailed })) return;
        }
    }

    private bool Coordinates(ClusterView view, StorageKey key) =>
        new Electorate(view.State, key, view.State.ReplicasOf(key, settings.Bucket)).Route(view) is [var first, ..]
        && first == view.Self;
}
