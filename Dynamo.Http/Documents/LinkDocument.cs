using Dynamo.Client.Admin;

namespace Dynamo.Http.Documents;

/// <summary>The link to another data centre; see <see cref="LinkInfo"/>. The names are those of the CLI's --json.</summary>
internal sealed record LinkDocument(
    string Datacenter, bool Seeding, bool Comparing, string? Failure, DateTime? RecoveryPoint, DateTime? ReceivedUpTo,
    long? LagMs, long BacklogBytes, long WireBytes, string State, string? WaitsFor)
{
    public static LinkDocument Of(LinkInfo link) => new(
        link.Name, link.IsSeeding, link.IsComparing, link.Failure, link.RecoveryPoint?.UtcDateTime,
        link.ReceivedUpTo?.UtcDateTime,
        (long?)link.Lag?.TotalMilliseconds, link.BacklogBytes, link.WireBytes, link.State, link.WaitsFor);
}
