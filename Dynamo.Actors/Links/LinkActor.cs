using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Disasters;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Reaper;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Identity;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>The state of a node's links, for its status and metrics.</summary>
internal sealed record LinksMeasured(ImmutableArray<(LinkProgress Of, TimeSpan Lag)> Links, ImmutableArray<string> Warnings)
{
    /// <summary>Null: the cluster was never linked.</summary>
    public SiteCompleteness? Site { get; init; }
}

/// <summary>
/// Replication between data centres (section 4.6 of the paper; docs/decisions/datacenters.md). In a cluster that was never
/// linked, this actor has no timer and the store keeps no journal.
/// </summary>
internal sealed class LinkActor : BackgroundJob
{
    // In intervals. Small, frequent batches disturb requests least. Each trim leaves a range tombstone in RocksDB.
    private const double ShipEvery = 0.25;
    private const double TrimEvery = 25;

    private readonly SortedDictionary<string, Link> _links = new(StringComparer.Ordinal);
    private readonly LinkNode _node;
    private readonly LinkGateway _gateway;
    private readonly LinkOrders _orders;
    private readonly RemoteQueries _queries;
    private readonly HintSharing _hints;
    private readonly StrandedBuckets _stranded;
    private (string From, TimeSpan At)? _stranger;
    private bool _isStarted;

    public LinkActor(
        DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace, LossRecord losses)
        : base("replication to other data centres")
    {
        _node = new LinkNode(
            settings, engine, underWay, pace, losses, Context, (task, then) => Await(task, then, _ => then()));
        (_gateway, _orders, _queries, _hints) = (new(_node), new(_node, _links), new(_node, _links), new(_node));
        _stranded = new(_node);
    }

    protected override TimeSpan Interval => _node.Settings.Links.Interval * ShipEvery;

    private bool IsBusy => _links.Count > 0 || !_node.Site.Seeding.IsEmpty;

    public static Props Props(
        DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace, LossRecord losses) =>
        Akka.Actor.Props.Create(() => new LinkActor(settings, engine, underWay, pace, losses));

    // The sends of a former instance never end.
    protected override void PreStart() => _node.UnderWay.UnpinAll();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed: OnView(changed); break;
            case LinkReportRequest asked: Sender.Tell(Report(asked.WantsState)); break;
            case SiteReportRequest: Sender.Tell(new SiteReport(Report(withState: true))); break;
            case ProofsRequest: Sender.Tell(new ProofsReport(Report(withState: false, withProofs: true))); break;
            case ProofQuery query: Respond(() => Task.FromResult(ReportForProof(query))); break;
            case SavedLinksRequest:
                Respond(() => Task.FromResult<IWireMessage>(Report(withState: false) with { State = SavedOrders.Read(_node) }));
                break;
            case ConfirmOrders request: Respond(() => _orders.ConfirmAsync(request)); break;
            case LinkRequest request:
                Respond(() => ServeAsync(request), (_, body) => new LinkResponse(PackedMessage.Pack(body)));
                break;
            case LinkSets { Purpose: SetsPurpose.Witness or SetsPurpose.Reap } sets:
                Respond(() => _queries.TombstonesAsync(sets));
                break;
            case LinkSets or LinkTree or LinkSettle: Respond(() => _gateway.CompareAsync((IWireMessage)message)); break;
            case RemoteWait wait: Respond(() => _queries.WaitAsync(wait)); break;
            case LinkOrder or UnlinkOrder or GiveUpOrder or PatchBucket or MergeOrder:
                OnOrder((IWireMessage)message);
                break;
            case EnforcementQuery: Respond(_orders.CompareDefaultAccessAsync); break;
            case ProofOrder order: Respond(() => DemandProofAsync(order)); break;
            default: base.OnReceive(message); break;
        }
    }

    protected override void OnStep()
    {
        foreach (var link in _links.Values) link.Shipper.Pump();
        Rest();
    }

    private void OnView(ViewChanged changed)
    {
        var before = _node.View.State;
        _node.Owners = new Placement(changed.View, _node.Settings.Bucket);
        _node.Clock.Use(changed);
        if (_node.Links.Datacenters.IsEmpty || changed.View.Ring.IsNone)
        {
            if (_stranger is not null) Measure();
            return;
        }
        _gateway.ViewChanged();
        if (before.Links != _node.Links || !_isStarted) OpenLinks();
        // A member that is gone has taken its journal along.
        if (before.RingMembers.Except(_node.Members).Any())
            foreach (var link in _links.Values) link.Shipper.Cursor.Disown(Now);
        if (!new SiteCompleteness(_node.Name, before).Seeding.IsEmpty && _node.Site.Seeding.IsEmpty)
            Log.Info("seeding is over: reads are served");
        _node.ActorOf(changed.View.Self, NodePaths.Expiry).Tell(
            new RemoteTime(_links.Values.Min(link => link.Heartbeat.ClockOffsetMs)));
        Measure();
    }

    private void Measure()
    {
        if (Now - _stranger?.At > _node.Settings.Links.Timeout || !_node.Links.Datacenters.IsEmpty) _stranger = null;
        string[] called = _stranger is not var (from, _) ? [] :
        [
            $"{from} is linked to a former cluster called {_node.Name}, whose keys this one lacks, and writes here reach no "
                + $"other site: run 'dynamo admin link' in {from} while this cluster is empty",
        ];
        Context.Parent.Tell(new LinksMeasured(
            [.. _links.Values.Select(link => (link.Progress(), link.Lag))],
            [
                .. called, .. _node.Site.Warnings(), .. OptionConflicts.Warnings(_node.View.State),
                .. Linking.ScopeWarnings(_node.Links, _node.Name), .. _links.Values.SelectMany(link => link.Warnings()),
                .. _stranded.Warnings(),
            ])
        { Site = _node.Links.Datacenters.IsEmpty ? null : _node.Site });
    }

    private void OpenLinks()
    {
        var peers = _node.Links.PeersOf(_node.Name).ToArray();
        var former = _links.ToDictionary();
        foreach (var (peer, link) in former)
        {
            if (!peers.Contains(peer)) Log.Info("{0} is no longer linked", peer);
            else if (link.Channel.Generation == _node.Links.GenerationOf(_node.Name, peer)) continue;
            link.Channel.IsClosed = true;
            _links.Remove(peer);
        }
        _node.Engine.Journal.IsOn = peers.Length > 0;
        foreach (var peer in peers.Where(peer => !_links.ContainsKey(peer)))
            _links[peer] = new Link(_node, peer, former.GetValueOrDefault(peer));
        if (_isStarted) return;
        _isStarted = true;
        var upkeep = new LinkUpkeep(_node, _links);
        _node.Run(RepeatAsync(upkeep.FlushAsync, 1));
        _node.Run(RepeatAsync(upkeep.CollectAsync, 1));
        _node.Run(RepeatAsync(upkeep.TrimAsync, TrimEvery));
        _node.Run(RepeatAsync(_stranded.FindAsync, TrimEvery));
        _node.Run(RepeatAsync(new ForeignEntries(_node).PurgeAsync, TrimEvery));
        Rest();
    }

    private async Task RepeatAsync(Func<Task> step, double intervals)
    {
        for (; ; await _node.PauseAsync(_node.Settings.Links.Interval * (IsBusy ? intervals : TrimEvery)))
        {
            try
            {
                if (_node.IsServing) await step();
            }
            catch (Exception e) when (LinkNode.IsTransient(e))
            {
                Failures.Note("the upkeep of the links", e);
            }
        }
    }

    private LinkReport Report(bool withState, bool withProofs = false) => new(
        _node.View.Self, Now, HasHints: _node.Engine.Figures.Hints > 0 || _node.Engine.Failure is not null,
        withState ? _node.Links : LinkState.Empty, [.. _links.Values.Select(link => link.Progress(withProofs))])
    { Site = _node.View.State.Site };

    private IWireMessage ReportForProof(ProofQuery query) =>
        query.Excused is not null && query.Excused != CleanStops.Excused(_node.Owners)
        ? new AdminRefused($"node {query.Excused} may be running")
        : Report(withState: false) with
        {
            HasHints = _node.Engine.Failure is not null || _hints.HasUnshared(Now - TimeSpan.FromMilliseconds(query.AgeMs))
                    || (query.Layout != 0 && (query.Layout != Placement.SettledId(_node.View.State)
                        || ForeignRecords.Strays(_node.Engine, _node.Owners).Any())),
        };

    private async Task<IWireMessage> DemandProofAsync(ProofOrder order)
    {
        await _orders.DemandProofAsync(order.Peer);
        return Report(withState: false);
    }

    private void OnOrder(IWireMessage order) => Respond(
        async () =>
        {
            try
            {
                await _orders.RunAsync(order);
                await _node.AdoptAsync(Seeding.Advance(_node.View.State, _node.Name, _ => default));
            }
            catch (AskTimeoutException)
            {
                throw LinkException.InDoubt($"a node of {_node.Name} did not respond in time");
            }
            await _node.SpreadAsync();
            return Report(withState: true);
        },
        (sender, result) =>
        {
            ChangeLog.Add(_node.System, Log, sender, order, result);
            return result;
        });

    private async Task<IWireMessage> ServeAsync(LinkRequest request)
    {
        var name = _node.Name;
        if (request.Seal != _node.SealOf(request.From))
            throw new LinkException(
                $"dynamo.cluster.secret differs between {request.From} and {name}: data centres must share it");
        var link = _links.GetValueOrDefault(request.From);
        link?.Channel.NoteInbound(request.Body.Length);
        return PackedMessage.Unpack(request.Body) switch
        {
            LinkProbe when request.To == "" || request.To == name =>
                new LinkProfile(await _orders.ProfileAsync(needsAll: request.To != "" || link is null)),
            _ when request.To != name => throw new LinkException($"an address of {request.To} now belongs to cluster {name}"),
            LinkHello hello => await WelcomeAsync(request, hello),
            SerialQuery query => await _gateway.VetAsync(request.From, query),
            ConfirmOrders confirm => await _orders.ConfirmAsync(confirm with { Site = name }),
            SiteQuery query => Answer(query, request.LinksHash == _node.Links.Hash, link),
            _ when request.LinksHash != _node.Links.Hash || link is null =>
                throw new LinkException($"{name} has other links or options"),
            RegistersQuery query => RegisterExchange.Compare(_node, request.From, query),
            RegistersOffer offer => await RegisterExchange.AdoptAsync(_node, request.From, offer),
            _ when link.Channel.Life.WhyNotReceive(_node.Agreed) is { } drift => throw new LinkException(drift),
            var body => await _gateway.ServeAsync(body),
        };
    }

    // A sender with other links may be a site that was replaced by another of its name.
    private SiteAnswer Answer(SiteQuery query, bool hasSameLinks, Link? link)
    {
        if (query.DemandsProof && (link is null || !hasSameLinks))
            throw new LinkException($"{_node.Name} has other links or options");
        if (link is null)
            return new(new SiteFacts(_node.Agreed) { MayBeCopy = _node.MayBeCopy, Seeding = _node.Site.Seeding });
        if (hasSameLinks) link.Channel.Note(new LinkEvent.Told(query.Facts));
        if (query.DemandsProof) link.Shipper.Cursor.Disown(Now);
        return new(link.OwnFacts);
    }

    private async Task<IWireMessage> WelcomeAsync(LinkRequest request, LinkHello hello)
    {
        if (hello.IsInvitation != _node.Links.Datacenters.IsEmpty)
        {
            if (hello.IsInvitation) throw new LinkException($"{_node.Name} is linked already");
            _stranger = (request.From, Now);
            throw new LinkException($"{_node.Name} knows of no link: if it was rebuilt, link it again");
        }
        var theirs = hello.Links.IsEmpty && request.LinksHash == _node.Links.Hash ? _node.Links : hello.Links;
        var lineages = (hello as LineageHello)?.Lineages;
        if (hello.IsInvitation) await AcceptAsync(hello.Links);
        // News that needs a confirmation is left to this node's own heartbeat.
        else if (Linking.Heard(_node.View.State, _node.Name, request.From, theirs, lineages) is var heard
            && !OrderRules.NeedsConfirmation(_node.Links, heard.Links, _node.Name, request.From)) await _node.AdoptAsync(heard);
        var own = request.LinksHash == _node.Links.Hash ? LinkState.Empty : _node.Links;
        var sent = _links.GetValueOrDefault(request.From)?.Sent;
        return lineages is null ? new LinkWelcome(own, Now, _node.Clock.NowMs, sent)
            : new LineageWelcome(own, Now, _node.Clock.NowMs, sent, _node.LineagesOf(own));
    }

    private async Task AcceptAsync(LinkState links)
    {
        var own = links.Datacenters.GetValueOrDefault(_node.Name)
            ?? throw new LinkException($"the invitation lacks {_node.Name}");
        var inUse = own.Status == LinkStatus.Seeding ? [] : (await _orders.ProfileAsync(needsAll: false)).InUse;
        await _node.AdoptAsync(_node.View.State.With(links).With(Seeding.Merging(own, inUse)));
        await _node.SpreadAsync();
    }

    // Before its first view, the actor knows no member, not even its own node.
    private string WhyNotServing() => _node.View.State.Members.Count == 0 || Completeness.IsFormed(_node.View.State)
        ? $"node {_node.View.Self} of {_node.Name} is starting"
        : $"in {_node.Name}, {Joining.Refusal(_node.View.Self)}";

    /// <param name="finish">Gets the sender and the response or refusal, and returns the message to send.</param>
    private void Respond(Func<Task<IWireMessage>> serve, Func<IActorRef, IWireMessage, IWireMessage>? finish = null)
    {
        _node.Run(RespondAsync(Sender));

        async Task RespondAsync(IActorRef sender)
        {
            IWireMessage response;
            try
            {
                response = _node.IsServing ? await serve() : new AdminRefused(WhyNotServing());
            }
            catch (Exception e) when (LinkNode.IsTransient(e))
            {
                response = new AdminRefused(e.Message) { MayHaveTakenEffect = e is LinkException { MayHaveTakenEffect: true } };
            }
            sender.Tell(finish?.Invoke(sender, response) ?? response, ActorRefs.NoSender);
        }
    }
}
