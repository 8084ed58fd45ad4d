using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Access;

/// <summary>A site's grants, arranged for checks. Immutable.</summary>
internal sealed class AccessPolicy
{
    private readonly Dictionary<string, Rights> _byCredential;
    private readonly bool _deniesByDefault;
    private readonly string _indexBucket;

    /// <param name="site">The cluster's name.</param>
    public AccessPolicy(TaggedEntries entries, string site)
    {
        (_deniesByDefault, _indexBucket) = (GrantEntries.DeniesByDefault(entries), IndexBucket.Of(site));
        _byCredential = GrantEntries.All(entries).GroupBy(grant => grant.Credential, StringComparer.Ordinal)
            .ToDictionary(own => own.Key, own => new Rights(own.Key, [.. own], _indexBucket), StringComparer.Ordinal);
        Hash = GrantEntries.HashOf(entries);
        IsChosen = _byCredential.Count > 0 || (_deniesByDefault && GrantChange.IsDefaultChosen(entries));
    }

    /// <inheritdoc cref="GrantEntries.HashOf"/>
    public ulong Hash { get; }

    /// <summary>An administrator has confined credentials, and so expects that to be enforced.</summary>
    public bool IsChosen { get; }

    /// <summary>No credential is confined.</summary>
    public bool IsOpen => _byCredential.Count == 0 && !_deniesByDefault;

    /// <returns>Null: the credential is not confined, and may do all that its role allows.</returns>
    public Rights? RightsOf(string credential) => IsOpen ? null
        : _byCredential.GetValueOrDefault(credential) ?? (_deniesByDefault ? new(credential, [], _indexBucket) : null);
}
