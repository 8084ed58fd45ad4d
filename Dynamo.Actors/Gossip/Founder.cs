using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Carries out <see cref="Init"/>, in the gossiper's turns.</summary>
internal sealed class Founder(
    OwnState own, OwnStore store, ClusterSearch search, GossipMessages messages, DynamoSettings settings,
    IStorageEngine engine, IActorContext context)
{
    // A cluster in memory is gone when all its nodes are. By then a member that still runs has called.
    private const int RoundsToFoundInMemory = 10;

    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(2);

    private readonly ILoggingAdapter _log = context.GetLogger();
    private bool _isAsking;

    private Candidate Self => new(
        own.Self, store.Opened.Id, settings.Cluster.Founders, settings.Cluster.HoldsFeatureLevel, search.Id,
        own.Id is null ? store.Opened.Copy : null);

    private ImmutableArray<NodeAddress> OtherSeeds => settings.Cluster.Seeds.RemoveAll(seed => seed == own.Self.Address);

    /// <summary>Call when the node starts. One that can have no peers founds its cluster at once.</summary>
    public void Begin()
    {
        if (own.Id is not null) return;
        _ = store.Opened.SaveWaitingAsync(engine);
        var copy = store.Opened.Copy;
        if (!OtherSeeds.IsEmpty || (copy is null && !settings.Cluster.IsLone && !engine.IsVolatile)) return;
        if (Plan(new(copy is not null, AcceptsAbsent: false), []) is InitStep.Found found) Adopt(found.State);
    }

    public void RoundBegan()
    {
        var isFirst = !settings.Cluster.Founders.IsEmpty && settings.Cluster.Founders.Min() == own.Self.Id;
        if (engine.IsVolatile && isFirst && search is { Id: null, RoundsWithoutCluster: >= RoundsToFoundInMemory } && !_isAsking)
            AskCandidates(new(FromCopies: false, AcceptsAbsent: false), admin: null);
    }

    /// <returns>False: the message is not part of an init.</returns>
    public bool TryHandle(object message, IActorRef sender)
    {
        switch (message)
        {
            case InitRequest request: OnRequest(request, sender); break;
            case CandidateQuery: OnQuery(sender); break;
            case Responses responses: OnResponses(responses); break;
            case Synced synced: OnSynced(synced); break;
            default: return false;
        }
        return true;
    }

    private void OnRequest(InitRequest request, IActorRef admin)
    {
        if (WhyNotNow() is { } response) admin.Tell(response);
        else AskCandidates(request, admin);
    }

    // The founding names this store, so its id must outlast a crash.
    private void OnQuery(IActorRef leader)
    {
        if (search.IsPaused) return;
        var report = new CandidateReport(messages.Syn(), Self);
        var saving = own.Id is null ? store.Opened.SaveWaitingAsync(engine) : Task.CompletedTask;
        saving.PipeTo(leader, context.Self, () => report, e => new AdminRefused(e.GetBaseException().Message));
    }

    private IWireMessage? WhyNotNow()
    {
        if (own.Id is not null) return Done(isNew: false);
        if (search.Id is { } id) return new InitRefused($"node {own.Self.Id} is joining the cluster with id {id}", MayPass: true);
        return search.IsPaused ? new InitRefused($"node {own.Self.Id} is saving a new cluster", MayPass: true) : null;
    }

    private void AskCandidates(InitRequest request, IActorRef? admin)
    {
        var former = store.Opened.Copy?.Present.Select(member => member.Address) ?? [];
        var asks = search.Known.Union(former).Where(address => address != own.Self.Address).Select(TryAskAsync);
        _isAsking = true;
        Task.WhenAll(asks).PipeTo(context.Self, success: all => new Responses(request, admin, [.. all.OfType<CandidateReport>()]));
    }

    private async Task<CandidateReport?> TryAskAsync(NodeAddress node)
    {
        var response = await NodePaths.GossiperAt(context.System, node).Ask<object>(new CandidateQuery(), AskLimit).OrNullOnTimeout();
        return response as CandidateReport;
    }

    private void OnResponses(Responses responses)
    {
        _isAsking = false;
        var (request, admin, reports) = responses;
        if (WhyNotNow() is { } response)
        {
            admin?.Tell(response);
            return;
        }
        var mismatches = reports.ToLookup(messages.WhyUnlike);
        var step = Plan(request, [.. mismatches[null].Select(report => report.Candidate)]);
        switch (step)
        {
            case InitStep.Redirect(var leader): admin?.Tell(new InitRefused($"the node at {leader} must create it", MayPass: true, leader)); break;
            case InitStep.Refuse(var reason, var mayPass):
                var causes = mismatches.Select(mismatch => mismatch.Key).OfType<string>().Prepend(reason);
                admin?.Tell(new InitRefused(string.Join("; ", causes), mayPass));
                break;
            case InitStep.Found(var state):
                search.IsPaused = true;
                SyncAsync(state).PipeTo(
                    context.Self, success: () => new Synced(responses, state, null),
                    failure: e => new Synced(responses, state, e.GetBaseException().Message));
                break;
        }
    }

    private InitStep Plan(InitRequest request, ImmutableArray<Candidate> others)
    {
        var init = new Init(Self, others, OtherSeeds, context.System.Scheduler.Now.ToUnixTimeMilliseconds());
        return request.FromCopies ? init.FromCopies(request.AcceptsAbsent) : init.FromEmpty(settings.Partitions, settings.Bucket.Quorum.N);
    }

    private async Task SyncAsync(ClusterState state)
    {
        await SavedState.SaveAsync(engine, state);
        await engine.SyncAsync();
    }

    private void OnSynced(Synced synced)
    {
        var (request, admin, _) = synced.Of;
        search.IsPaused = false;
        if (synced.Failure is { } failure)
        {
            admin?.Tell(new InitRefused($"node {own.Self.Id} cannot save the new cluster: {failure}", MayPass: false));
            return;
        }
        Adopt(synced.State);
        foreach (var report in synced.Of.Reports) context.Self.Tell(new Introduce(report.Candidate.Member.Address));
        if (admin is null) return;
        ChangeLog.Add(context.System, _log, admin, request, Done(isNew: true));
        admin.Tell(Done(isNew: true));
    }

    private void Adopt(ClusterState founded) => own.Change(store.Merge(own.Self.Id, founded));

    private InitDone Done(bool isNew) => new(settings.Cluster.Name, own.State.Header.FoundingId, isNew);

    /// <param name="Admin">Null: the node founds a cluster in memory by itself.</param>
    private sealed record Responses(InitRequest Request, IActorRef? Admin, ImmutableArray<CandidateReport> Reports);

    private sealed record Synced(Responses Of, ClusterState State, string? Failure);
}
