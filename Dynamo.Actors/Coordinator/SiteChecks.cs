using Dynamo.Core.Errors;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>The admission checks of linked data centres.</summary>
internal sealed class SiteChecks(RequestContext context)
{
    private LinkState Links => context.View.State.Links;

    private SiteCompleteness Site => new(context.Settings.Cluster.Name, context.View.State);

    public RequestFailed? RefuseMisplaced(ClientRequest request) =>
        !Links.Scopes.IsEmpty && Site.WhyElsewhere(request.BucketName) is { } elsewhere
            ? RequestFailed.Of(request.Id, new Violation(elsewhere, "bucket"))
            : null;

    public string? WhyUnavailable(ClientRequest request) =>
        Links.IsEmpty ? null
        : Site.IsSeeding && Reads(request) ? Site.WhyUnready
        : request is WriteRequest && CleanStops.MustNotWriteAlone(context.View, Site.Name)
            && request.Quorum.ReplaceIn(context.OptionsOf(request.Key.Bucket).Quorum) is { W: <= 1 } or { N: <= 1 }
            ? "has restarted, and acknowledges no write alone until it has reached another node"
        : null;

    // Fails like a read without a quorum: the client must not avoid the node, which serves other buckets.
    public RequestFailed? RefuseUnseeded(ClientRequest request)
    {
        if (Links.IsEmpty || !Reads(request) || !Site.RefusesReadsOf(request.BucketName)) return null;
        var reason = request is PutRequest ? $"{UnwrittenTexts.NotRead}: {Site.WhySeeding}" : $"{Site.WhySeeding}";
        return new(request.Id, FailureKind.QuorumNotMet, reason, context.OptionsOf(request.BucketName).Quorum.R, 0)
        {
            IsBeforeWrite = request is PutRequest,
        };
    }

    private static bool Reads(ClientRequest request) =>
        request is not (PutPageRequest or PutRequest { Terms: null or { Condition: PutCondition.None, Operation: null } });
}
