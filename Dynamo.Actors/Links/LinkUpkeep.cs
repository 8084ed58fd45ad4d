using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>The periodic work that all links of a node share: the journal, the recovery points, the site's state.</summary>
internal sealed class LinkUpkeep(LinkNode node, IReadOnlyDictionary<string, Link> links)
{
    private long _trimmed;

    /// <summary>An empty write completes after all earlier ones, some of which other replicas have acknowledged.</summary>
    public async Task FlushAsync()
    {
        var (at, open) = (node.Now, links.Values.ToArray());
        await node.InTurn(node.Engine.WriteAsync([]));
        foreach (var link in open) link.Shipper.Flushed(at);
    }

    /// <summary>The first healthy member collects the reports of all, and the others fetch its result.</summary>
    public async Task CollectAsync()
    {
        var members = node.Members;
        var collector = members.Where(node.View.IsHealthy).FirstOrDefault(node.View.Self);
        var collects = collector == node.View.Self;
        var request = new ProofsRequest();
        var reports = await node.ReportsAsync(collects ? members : [collector], request);
        foreach (var link in links.Values)
        {
            (LinkProgress Of, ClockShift Shift)[] progress =
            [
                .. from report in reports
                   from of in report.Of.Links
                   where of.Peer == link.Peer && of.Generation == link.Channel.Generation
                   select (of, report.Shift),
            ];
            if (collects)
                link.Recovery.Collect(progress, members.Length, node.Clock.NowMs - (long)node.Now.TotalMilliseconds);
            else if (progress is [var (result, shift)]) link.Recovery.Follow(result, shift);
        }
        node.IsUnchecked = !node.Engine.Gaps.IsEmpty
            || (node.IsUnchecked && node.View.State.Site.All(MarkKind.Copy).Any() && await MayPeerHaveLossesAsync());
        var state = node.View.State;
        await node.AdoptAsync(state.With(Copies.Judge(state, node.View.Self, node.Name, node.IsUnchecked, node.HasLosses)));
        if (collects) await AdvanceAsync();
    }

    public async Task TrimAsync()
    {
        var needed = links.Values.Select(link => link.Shipper.Cursor.Confirmed).Append(node.Engine.Journal.Head).Min();
        foreach (var link in links.Values.ToArray()) await link.SaveAsync();
        if (needed != _trimmed) await node.InTurn(node.Engine.Journal.TrimAsync(needed));
        _trimmed = needed;
    }

    // A node with losses has no gaps, so it refills the other copies before its hold has spread.
    private async Task<bool> MayPeerHaveLossesAsync()
    {
        var reports = await node.AskHealthyAsync(
            node.Members, member => node.AskAsync<GapsReport>(node.ActorOf(member, NodePaths.Refill), GapsRequest.Instance));
        return reports.Values.Any(report => report is not { HasLosses: false });
    }

    private async Task AdvanceAsync()
    {
        foreach (var link in Seeding.Substitutes(node.View.State, node.Name).Select(links.GetValueOrDefault).ToArray())
        {
            if (link is { Heartbeat.HasDemanded: false, Channel.Life.ConnectedSince: not null })
                await link.Heartbeat.DemandProofAsync();
        }
        var before = node.View.State;
        var state = Seeding.Advance(before, node.Name, peer => links.GetValueOrDefault(peer)?.Heartbeat.Delivery ?? default);
        await node.AdoptAsync(state.With(Linking.WithOwnContacts(state, node.Name)));
        if (!state.Equals(before)) await node.SpreadAsync();
    }
}
