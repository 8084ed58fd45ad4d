using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Actors.Links;

/// <summary>The periodic work that all links of a node share: the journal, the recovery points, the own entry.</summary>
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
        var reports = await node.ReportsAsync(collects ? members : [collector]);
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
        if (collects && node.Links.IsLinked(node.Name)) await node.AdoptAsync(node.Links.With(node.Name, OwnEntry()));
    }

    public async Task TrimAsync()
    {
        var needed = links.Values.Select(link => link.Shipper.Cursor.Confirmed).Append(node.Engine.Journal.Head).Min();
        foreach (var link in links.Values.ToArray()) await link.SaveAsync();
        if (needed != _trimmed) await node.InTurn(node.Engine.Journal.TrimAsync(needed));
        _trimmed = needed;
    }

    private Datacenter OwnEntry()
    {
        var (own, contacts) = (node.Links.Datacenters[node.Name], Linking.ContactsOf(node.View.State));
        if (!contacts.IsEmpty && !contacts.SequenceEqual(own.Contacts.Items))
            own = own with { Contacts = new(own.Contacts.Version + 1, contacts) };
        var sources = links.Values.Where(link => node.Links.MayCompare(link.Peer, node.Name));
        return sources.All(link => link.Channel.Received is not null) ? own with { Status = LinkStatus.Active } : own;
    }
}
