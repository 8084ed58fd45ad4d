using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of links in the messages that a node receives.</summary>
internal static class LinkMutations
{
    public static object Apply(WireMutation mutation, object message) => (mutation, message) switch
    {
        (WireMutation.None, _) => message,
        (_, LinkRequest request) => request with { Body = Within(mutation, request.Body) },
        (_, LinkResponse response) => new LinkResponse(Within(mutation, response.Body)),
        (WireMutation.JournalsVouchForAll, LinkReport report) => report with
        {
            Links = [.. report.Links.Select(link => link with { Sent = new(report.Now, report.Now.Ticks / 100) })],
        },
        (WireMutation.ProofsNotShared, ProofsReport proofs) =>
            proofs.Report with { Links = [.. proofs.Report.Links.Select(link => link with { ProvenAt = [], Gathered = null })] },
        (_, ProofsReport proofs) => new ProofsReport((LinkReport)Apply(mutation, proofs.Report)),
        (WireMutation.SitesCompareNothing, LinkHashes hashes) => hashes with { Hashes = [] },
        (WireMutation.SeedingSkipped, LinkHello { IsInvitation: true } hello) => hello with
        {
            Links = hello.Links.Datacenters.Keys.Aggregate(hello.Links, (links, name) => links.With(name, LinkStatus.Active)),
        },
        (WireMutation.WaitsAlwaysSucceed, RemoteWaited waited) =>
            new RemoteWaited([.. waited.Reached, .. waited.Missing], []),
        (WireMutation.ScopesIgnored, PatchBucket { Patch: { Sites: not null, SetsFields: false } patch }) =>
            new PatchBucket(patch with { Sites = [] }),
        (WireMutation.SyncsProveNothing, ProofOrder) => new LinkReportRequest(false),
        (WireMutation.GivingUpNotSaid, GiveUpOrder order) => new UnlinkOrder(order.Name),
        (WireMutation.ChangesSeemConfirmed, GossipDelta delta) => delta with
        {
            Difference = delta.Difference with { Site = delta.Difference.Site.Close(MarkKind.Change) },
        },
        (WireMutation.CleanStopsIgnored, GossipDelta delta) => delta with
        {
            Difference = delta.Difference with { Site = delta.Difference.Site.Close(MarkKind.CleanStop) },
        },
        // An empty set is confirmed, and changes nothing.
        (WireMutation.DeletesStayLocal, LinkSets { Purpose: not SetsPurpose.Offer } sets) => new LinkSets(
            SetsPurpose.Store,
            [.. sets.Items.Select(item => item.Set.IsDeleted ? item with { Set = VersionSet.Empty } : item)]),
        _ => message,
    };

    private static byte[] Within(WireMutation mutation, ReadOnlyMemory<byte> body) =>
        PackedMessage.Pack((IWireMessage)Apply(mutation, PackedMessage.Unpack(body)));
}
