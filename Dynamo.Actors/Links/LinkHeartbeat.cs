using Akka.Event;
using Dynamo.Core.Feeds;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Exchanges links, facts, clocks and recovery points with one other data centre.</summary>
/// <param name="ownFacts">This node's facts for the peer.</param>
internal sealed class LinkHeartbeat(LinkNode node, LinkChannel channel, Func<SiteFacts> ownFacts)
{
    private readonly RegisterExchange _registers = new(node, channel);
    private SiteFacts? _told;
    private SerialQuery? _vetted;
    private (TimeSpan At, ulong LinksHash, SiteFacts Facts)? _demand;

    /// <inheritdoc cref="LinkProgress.Received"/>
    public RecoveryPoint? Received { get; private set; }

    /// <summary>The peer's clocks are at least this far ahead; negative: behind.</summary>
    public long SkewMs { get; private set; }

    /// <summary>The peer's time less this node's monotonic clock.</summary>
    public long? ClockOffsetMs { get; private set; }

    /// <summary>This node has asked for a proof under the current links.</summary>
    public bool HasDemanded => _demand?.LinksHash == node.Links.Hash;

    public Delivery Delivery => new(
        Received is null ? null : channel.Life.Facts, HasDemanded && Received?.At >= _demand?.At ? _demand?.Facts : null);

    public async Task RunAsync()
    {
        for (; !channel.IsClosed; await node.PauseAsync(node.Settings.Links.Interval))
        {
            string? failure = null;
            try
            {
                await ShowSerialAsync();
                if (channel.Life.AreFactsDue || !ownFacts().IsLike(_told)) await QueryAsync(demandsProof: false);
                await GreetAsync();
                await _registers.OfferAsync(channel.Life.AreFactsDue);
            }
            catch (Exception e) when (LinkNode.IsTransient(e))
            {
                channel.Note(new LinkEvent.Failed(failure = e.Message));
            }
            node.Failures.Note($"the link to {channel.Peer}", failure);
        }
    }

    /// <summary>Makes the peer's recovery point here wait for a new proof.</summary>
    public async Task DemandProofAsync()
    {
        var hash = node.Links.Hash;
        var facts = await QueryAsync(demandsProof: true);
        _demand = (node.Now, hash, facts);
    }

    // Precedes the first heartbeat of each connection, and so every record.
    private async Task ShowSerialAsync()
    {
        var serial = SiteSerial.Of(node.View.State, node.Name, channel.Peer);
        var floor = serial.FloorIn(new RollCalls(node.View.State));
        var query = new SerialQuery(node.Links.PairOf(node.Name, channel.Peer), serial.Number, floor);
        if (query == _vetted && !channel.Life.AreFactsDue) return;
        var results = (await channel.BeatAsync<LinkResults>(query)).Items;
        channel.Note(new LinkEvent.Vetted(IsOld: results is [false]));
        if (results is [true] && !channel.IsClosed && node.View.State is var state)
            await node.AdoptAsync(serial.After(floor, new RollCalls(state).Stamp).Into(state, node.Name, channel.Peer));
        _vetted = query;
    }

    private async Task<SiteFacts> QueryAsync(bool demandsProof)
    {
        var own = ownFacts();
        var facts = (await channel.BeatAsync<SiteAnswer>(new SiteQuery(own, demandsProof))).Facts;
        _told = own;
        channel.Note(new LinkEvent.Told(facts));
        return facts;
    }

    private async Task GreetAsync()
    {
        var (links, sentAt, sentMs) = (node.Links, node.Now, node.Clock.NowMs);
        var sent = channel.Life.PeerHash == links.Hash ? LinkState.Empty : links;
        var welcome = await channel.BeatAsync<LineageWelcome>(new LineageHello(sent, node.LineagesOf(sent)));
        var theirs = welcome.Links.IsEmpty ? links : welcome.Links;
        ClockOffsetMs = welcome.WallMs - (long)node.Now.TotalMilliseconds;
        SkewMs = Math.Max(0, welcome.WallMs - node.Clock.NowMs) + Math.Min(0, welcome.WallMs - sentMs);
        if (welcome.Links.IsEmpty)
            Received = RecoveryPoint.Later(Received, welcome.Sent, ClockShift.Of(sentAt, welcome.Now, node.Now));
        if (channel.Life.ConnectedSince is null) node.Log.Info("the link to {0} is up", channel.Peer);
        channel.Note(new LinkEvent.Welcomed(theirs.Hash));
        await node.AdoptAsync(await HearAsync(theirs, welcome.Lineages));
        if (FeedRules.NewsIn(channel.Life.Facts?.Feeds ?? [], node.View.State, node.Name, channel.Peer) is [_, ..] news)
            await node.AdoptAsync(news);
    }

    private async Task<ClusterState> HearAsync(LinkState theirs, SiteState lineages)
    {
        var heard = Linking.Heard(node.View.State, node.Name, channel.Peer, theirs, lineages);
        if (!OrderRules.NeedsConfirmation(node.Links, heard.Links, node.Name, channel.Peer)) return heard;
        var confirmed = await SavedOrders.ConfirmAtPeerAsync(channel, needsAll: false);
        // The lineages belong to the options of the heartbeat.
        var news = new LinkState(confirmed.Datacenters, theirs.Buckets, theirs.Scopes);
        return Linking.Heard(node.View.State, node.Name, channel.Peer, news, lineages);
    }
}
