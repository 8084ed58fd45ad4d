using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Core.Gossip;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// Serves clients' requests for the directory, in the gossiper's turns. A node that may not show it sends no response,
/// and the client asks again or asks another node.
/// </summary>
internal sealed class DirectoryRequests(
    OwnState own, OwnLifecycle life, SavedAddresses addresses, ClusterSearch search, DynamoSettings settings,
    bool isInMemory, IActorContext context)
{
    private readonly CurrentMode _mode = CurrentMode.Of(context.System);

    public void OnDirectory(DirectoryRequest request, IActorRef client)
    {
        if (!life.ShowsDirectory) return;
        RecentClients.Of(context.System).Heard(client, context.System.Scheduler.MonotonicClock);
        client.Tell(ResponseTo(request));
    }

    public void OnSavedDirectory(IActorRef client)
    {
        if (!life.ShowsDirectory || own.Id is null) return;
        var directory = ResponseTo(DirectoryRequest.Whole);
        var refusal = new AdminRefused($"node {own.Self.Id} cannot save the cluster's state");
        own.Saver.SaveAsync(own.View).PipeTo(client, context.Self, () => directory, _ => refusal);
    }

    public void OnBucketStates(BucketStatesRequest request, IActorRef client)
    {
        if (life.IsServing) client.Tell(Directories.Answer(request, settings, own.State));
    }

    private IWireMessage ResponseTo(DirectoryRequest request)
    {
        var (view, hash) = own.Id is null ? (search.Shown, own.DirectoryHash) : addresses.Shown(own.View, own.DirectoryHash);
        var response = Directories.Answer(request, settings, view, hash, _mode.Value.IsDrained);
        return request.KnownHash == DirectoryRequest.Choosing && response is ClusterDirectory directory
            ? directory with { IsInMemory = isInMemory }
            : response;
    }
}
