using Dynamo.Client.Admin;
using Dynamo.Core.Access;

namespace Dynamo.Client.Documents;

/// <summary>The default, allow or deny, is for the clients that never had a grant.</summary>
internal sealed record GrantsDocument(
    string Default, IReadOnlyList<GrantDocument> Grants, IReadOnlyList<string> Unreached, IReadOnlyList<string> Warnings)
{
    public static GrantsDocument Of(GrantReport report) => new(
        report.DeniesByDefault ? "deny" : "allow", [.. report.Grants.Select(GrantDocument.Of)],
        [.. report.Unreached.Select(node => node.Name)], report.Warnings);
}

/// <summary>Has one of bucket, prefix and metrics. The right is read, write, or none after a revocation.</summary>
internal sealed record GrantDocument(
    string? Credential = null, string? Right = null, string? Bucket = null, string? Prefix = null, bool? Metrics = null)
{
    public static GrantDocument Of(Grant grant) => new(
        grant.Credential, Grant.WordOf(grant.Right), grant.Scope == GrantScope.Bucket ? grant.Name : null,
        grant.Scope == GrantScope.Prefix ? grant.Name : null, grant.Scope == GrantScope.Metrics ? true : null);

    /// <exception cref="DynamoBadRequestException">The document is invalid.</exception>
    public Grant ToGrant() => With(Right switch
    {
        "read" => AccessRight.Read,
        "write" => AccessRight.Write,
        _ => throw DynamoBadRequestException.Of(new("the right must be read or write", "right")),
    });

    /// <returns>Null: all grants of the credential are revoked.</returns>
    /// <inheritdoc cref="ToGrant"/>
    public Grant? ToRevocation(bool isAll) => (isAll, this is { Bucket: null, Prefix: null, Metrics: not true }) switch
    {
        (true, true) =>
            Credentials.WhyInvalid(Credential ?? "") is { } reason ? throw new DynamoBadRequestException(reason) : null,
        (false, false) => With(AccessRight.None),
        _ => throw new DynamoBadRequestException("give exactly one of bucket, prefix, metrics and all"),
    };

    private Grant With(AccessRight right)
    {
        var (name, scope) = (Bucket, Prefix, Metrics) switch
        {
            ({ } bucket, null, not true) => (bucket, GrantScope.Bucket),
            (null, { } prefix, not true) => (prefix, GrantScope.Prefix),
            (null, null, true) => ("", GrantScope.Metrics),
            _ => throw new DynamoBadRequestException("give exactly one of bucket, prefix and metrics"),
        };
        var grant = new Grant(Credential ?? "", right, name, scope);
        return grant.WhyInvalid() is { } reason ? throw new DynamoBadRequestException(reason) : grant;
    }
}
