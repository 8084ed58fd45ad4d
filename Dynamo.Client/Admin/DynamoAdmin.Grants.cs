using Dynamo.Core.Access;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Admin;

/// <summary>The grants of one site (docs/operate/security.md#grants).</summary>
public sealed class GrantReport
{
    internal GrantReport(TaggedEntries entries, IReadOnlyList<NodeId> unreached, IReadOnlyList<string> warnings)
    {
        (Grants, DeniesByDefault) = ([.. GrantEntries.All(entries)], GrantEntries.DeniesByDefault(entries));
        (Unreached, Warnings) = (unreached, warnings);
    }

    /// <summary>Ordered by credential. A revoked grant has <see cref="AccessRight.None"/>.</summary>
    public IReadOnlyList<Grant> Grants { get; }

    /// <summary>A client's credential that never had a grant is refused, too.</summary>
    public bool DeniesByDefault { get; }

    /// <summary>The members that did not confirm these grants. They learn them by gossip.</summary>
    public IReadOnlyList<NodeId> Unreached { get; }

    /// <summary>The ways around the grants, such as an endpoint without authentication or a misspelt credential.</summary>
    public IReadOnlyList<string> Warnings { get; }
}

public sealed partial class DynamoAdmin
{
    /// <summary>Lists the grants.</summary>
    /// <exception cref="DynamoUnavailableException">The contact did not respond in time.</exception>
    public Task<GrantReport> GrantsAsync(NodeAddress contact, TimeSpan timeout, CancellationToken cancellation = default) =>
        new GrantKeeper(_nodes, contact, timeout, cancellation).ReadAsync();

    /// <summary>
    /// Sets a credential's right to a bucket or prefix, and waits until every reachable node enforces it. The first grant
    /// confines the credential for good.
    /// </summary>
    /// <exception cref="DynamoBadRequestException">The change is invalid.</exception>
    /// <exception cref="DynamoUnavailableException">The contact did not respond. The change may take effect.</exception>
    public Task<GrantReport> GrantAsync(
        NodeAddress contact, Grant grant, TimeSpan timeout, CancellationToken cancellation = default) =>
        new GrantKeeper(_nodes, contact, timeout, cancellation).ChangeAsync(_ => new([grant]));

    /// <summary>Revokes a grant, whatever its right, and waits until every node enforces that.</summary>
    /// <exception cref="DynamoBadRequestException">The change is invalid.</exception>
    /// <exception cref="DynamoUnavailableException">A node may still enforce the former grants. Repeat the call.</exception>
    public Task<GrantReport> RevokeAsync(
        NodeAddress contact, Grant grant, TimeSpan timeout, CancellationToken cancellation = default) =>
        DemandAllAsync(GrantAsync(contact, grant with { Right = AccessRight.None }, timeout, cancellation));

    /// <summary>Revokes all grants of a credential, which leaves it with no access.</summary>
    /// <inheritdoc cref="RevokeAsync" path="/exception"/>
    public Task<GrantReport> RevokeAllAsync(
        NodeAddress contact, string credential, TimeSpan timeout, CancellationToken cancellation = default) =>
        DemandAllAsync(new GrantKeeper(_nodes, contact, timeout, cancellation).ChangeAsync(all =>
            all.Where(grant => grant.Credential == credential).ToArray() is [_, ..] own
                ? new([.. own.Select(grant => grant with { Right = AccessRight.None })])
                : throw new DynamoBadRequestException(
                    Credentials.WhyInvalid(credential) ?? $"{credential} has no grants: see 'dynamo admin grants'")));

    /// <summary>Sets whether a client's credential that never had a grant is refused, or may use every bucket.</summary>
    /// <exception cref="DynamoUnavailableException">
    /// The contact did not respond, or a node may still allow what is now denied. Repeat the call.
    /// </exception>
    public Task<GrantReport> SetDenyByDefaultAsync(
        NodeAddress contact, bool denies, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var change = new GrantKeeper(_nodes, contact, timeout, cancellation).ChangeAsync(_ => new([], denies));
        return denies ? DemandAllAsync(change) : change;
    }

    // A command that takes access away is unfinished while a node lacks it.
    private static async Task<GrantReport> DemandAllAsync(Task<GrantReport> revocation)
    {
        var report = await revocation.ConfigureAwait(false);
        if (report.Unreached.Count == 0) return report;
        throw new DynamoUnavailableException(
            $"not reached: {NodeNames.Some(report.Unreached)}; they enforce their former grants until gossip reaches them")
        {
            MayHaveTakenEffect = true,
        };
    }
}
