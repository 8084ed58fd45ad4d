using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Reaper;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>The state of a node's links, for its status and metrics.</summary>
internal sealed record LinksMeasured(ImmutableArray<(LinkProgress Of, TimeSpan Lag)> Links, ImmutableArray<string> Warnings);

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
    private bool _isStarted;

    public LinkActor(DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace)
        : base("replication to other data centres")
    {
        _node = new LinkNode(settings, engine, underWay, pace, Context, (task, then) => Await(task, then, _ => then()));
        (_gateway, _orders, _queries) = (new(_node), new(_node, _links), new(_node, _links));
    }

    protected override TimeSpan Interval => _node.Settings.Links.Interval * ShipEvery;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, HintsUnderWay underWay, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new LinkActor(settings, engine, underWay, pace));

    // The sends of a former instance never end.
    protected override void PreStart() => _node.UnderWay.UnpinAll();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ViewChanged changed: OnView(changed); break;
            case LinkReportRequest asked: Sender.Tell(Report(asked.WantsState)); break;
            case LinkRequest request:
                Respond(() => ServeAsync(request), (_, body) => new LinkResponse(PackedMessage.Pack(body)));
                break;
            case LinkSets { Purpose: SetsPurpose.Witness or SetsPurpose.Reap } sets:
                Respond(() => _queries.TombstonesAsync(sets));
                break;
            case LinkSets or LinkTree or LinkSettle: Respond(() => _gateway.CompareAsync((IWireMessage)message)); break;
            case RemoteWait wait: Respond(() => _queries.WaitAsync(wait)); break;
            case LinkOrder or UnlinkOrder or ScopeOrder: OnOrder((IWireMessage)message); break;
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
        if (_node.Links.Datacenters.IsEmpty || changed.View.Ring.IsNone) return;
        _gateway.ViewChanged();
        if (before.Links != _node.Links || !_isStarted) OpenLinks();
        // A member that is gone has taken its journal along.
        if (before.RingMembers.Except(_node.Members).Any())
            foreach (var link in _links.Values) link.Shipper.Cursor.Disown(Now);
        if (before.Links.IsSeeding(_node.Name) && !_node.Links.IsSeeding(_node.Name))
            Log.Info("seeding is over: reads are served");
        _node.ActorOf(changed.View.Self, NodePaths.Expiry).Tell(
            new RemoteTime(_links.Values.Min(link => link.Channel.ClockOffsetMs)));
        string[] seeding = _node.Links.IsSeeding(_node.Name)
            ? [$"{_node.Name} is being seeded, and refuses reads until it is complete"] : [];
        Context.Parent.Tell(new LinksMeasured(
            [.. _links.Values.Select(link => (link.Progress, link.Lag))],
            [.. seeding, .. _links.Values.SelectMany(link => link.Warnings())]));
    }

    private void OpenLinks()
    {
        var peers = _node.Links.PeersOf(_node.Name).ToArray();
        foreach (var (peer, link) in _links.ToArray())
        {
            if (!peers.Contains(peer)) Log.Info("{0} is no longer linked", peer);
            else if (link.Channel.Generation == _node.Links.GenerationOf(_node.Name, peer)) continue;
            link.Channel.IsClosed = true;
            _links.Remove(peer);
        }
        _node.Engine.Journal.IsOn = peers.Length > 0;
        foreach (var peer in peers.Where(peer => !_links.ContainsKey(peer))) _links[peer] = new Link(_node, peer);
        if (_isStarted) return;
        _isStarted = true;
        var upkeep = new LinkUpkeep(_node, _links);
        _node.Run(RepeatAsync(upkeep.FlushAsync, 1));
        _node.Run(RepeatAsync(upkeep.CollectAsync, 1));
        _node.Run(RepeatAsync(upkeep.TrimAsync, TrimEvery));
        Rest();
    }

    private async Task RepeatAsync(Func<Task> step, double intervals)
    {
        for (; ; await _node.PauseAsync(_node.Settings.Links.Interval * (_links.Count > 0 ? intervals : TrimEvery)))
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

    private LinkReport Report(bool withState) => new(
        _node.View.Self, Now, HasHints: _node.Engine.Figures.Hints > 0 || _node.Engine.Failure is not null,
        withState ? _node.Links : LinkState.Empty, [.. _links.Values.Select(link => link.Progress)]);

    private void OnOrder(IWireMessage order) => Respond(
        async () =>
        {
            await _orders.RunAsync(order);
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
        return PackedMessage.Unpack(request.Body) switch
        {
            LinkProbe when request.To == "" || request.To == name =>
                new LinkProfile(await _orders.ProfileAsync(needsAll: true)),
            _ when request.To != name => throw new LinkException($"an address of {request.To} now belongs to cluster {name}"),
            LinkHello hello => await WelcomeAsync(request, hello),
            var body when request.LinksHash == _node.Links.Hash && _links.ContainsKey(request.From) =>
                await _gateway.ServeAsync(body),
            _ => throw new LinkException($"{name} has other links or options"),
        };
    }

    private async Task<IWireMessage> WelcomeAsync(LinkRequest request, LinkHello hello)
    {
        if (hello.IsInvitation != _node.Links.Datacenters.IsEmpty)
        {
            throw new LinkException(hello.IsInvitation ? $"{_node.Name} is linked already"
                : $"{_node.Name} knows of no link: if it was rebuilt, link it again");
        }
        if (hello.IsInvitation || _node.Links.Accepts(_node.Name, request.From, hello.Links))
            await _node.AdoptAsync(hello.Links);
        if (hello.IsInvitation) await _node.SpreadAsync();
        return new LinkWelcome(
            request.LinksHash == _node.Links.Hash ? LinkState.Empty : _node.Links, Now, _node.Clock.NowMs,
            _links.GetValueOrDefault(request.From)?.Recovery.Point);
    }

    /// <param name="finish">Gets the sender and the response or refusal, and returns the message to send.</param>
    private void Respond(Func<Task<IWireMessage>> serve, Func<IActorRef, IWireMessage, IWireMessage>? finish = null)
    {
        _node.Run(RespondAsync(Sender));

        async Task RespondAsync(IActorRef sender)
        {
            IWireMessage response;
            try
            {
                response = _node.IsServing
                    ? await serve() : new AdminRefused($"node {_node.View.Self} of {_node.Name} is starting");
            }
            catch (Exception e) when (LinkNode.IsTransient(e))
            {
                response = new AdminRefused(e.Message);
            }
            sender.Tell(finish?.Invoke(sender, response) ?? response, ActorRefs.NoSender);
        }
    }
}
