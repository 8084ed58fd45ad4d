using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Access;

/// <summary>Finds grants and revocations that are valid, but probably do not have the intended effect.</summary>
internal static class GrantSlips
{
    private const int MaxWarnings = 5;

    /// <summary>The default as a setting, in the profile that a site shows to linked ones.</summary>
    public static AgreedSetting DefaultOf(TaggedEntries entries) =>
        new(Linking.DefaultAccessKey, GrantEntries.DeniesByDefault(entries) ? "deny" : "allow");

    /// <returns>Null: the two linked sites have the same default, or the peer does not tell.</returns>
    public static string? OfDefaults(string site, TaggedEntries own, string peer, ImmutableArray<AgreedSetting> theirs) =>
        Agreement.Compare([DefaultOf(own)], theirs) is [var difference]
            ? $"the default for clients without a grant is {difference.Here} in {site}, and {difference.There} in {peer}: "
                + "run the same 'dynamo admin grants --default' in both"
            : null;

    /// <param name="changed">The grants and revocations of one command.</param>
    /// <param name="entries">The state after the command.</param>
    public static IEnumerable<string> OfChange(IEnumerable<Grant> changed, TaggedEntries entries) =>
        changed.Select(grant => SlipOf(grant, entries)).OfType<string>().Take(MaxWarnings);

    /// <summary>The credentials that a node cannot confine, latest grant first.</summary>
    /// <param name="tokens">Whether each token has the role admin; null: the node asks for no tokens.</param>
    /// <param name="issuers">The CNs of the CAs that the node knows; null: it cannot list them.</param>
    public static IEnumerable<string> AtNode(
        TaggedEntries entries, ILookup<string, bool>? tokens, IReadOnlyCollection<string>? issuers) =>
        GrantEntries.All(entries).Where(grant => grant.Right != AccessRight.None)
            .OrderByDescending(grant => GrantEntries.Of(entries, grant).Version)
            .Select(grant => grant.Credential).Distinct()
            .Select(credential => WhyNotConfined(credential, tokens, issuers)).OfType<string>().Take(MaxWarnings);

    private static string? SlipOf(Grant grant, TaggedEntries entries)
    {
        if (grant.Right != AccessRight.None && grant.Name.Contains('*'))
            return $"the * in {grant.Target} is no wildcard: a prefix covers all buckets whose names start with it";
        var wider = GrantEntries.All(entries).FirstOrDefault(other => other.Credential == grant.Credential
            && other.Scope == GrantScope.Prefix && other.Right > grant.Right
            && grant.Scope != GrantScope.Metrics && Rights.PrefixCovers(other.Name, grant.Name));
        return wider is null ? null
            : $"{grant.Credential} keeps {Grant.WordOf(wider.Right)} access to {grant.Target}, by its grant on {wider.Target}";
    }

    private static string? WhyNotConfined(
        string credential, ILookup<string, bool>? tokens, IReadOnlyCollection<string>? issuers)
    {
        if (credential.StartsWith(Credentials.OfToken(""), StringComparison.Ordinal))
        {
            return tokens is null ? null
                : !tokens.Contains(credential) ? $"{credential} has grants, but is not in dynamo.http.tokens"
                : tokens[credential].Contains(true) ? $"{credential} has the role admin, to which its grants do not apply"
                : null;
        }
        return issuers?.Any(issuer => credential.StartsWith(Credentials.OfCertificate(issuer, ""), StringComparison.Ordinal)) == false
            ? $"{credential} has grants, but no trusted CA has that CN, unless it is an intermediate one that no peer has shown yet"
            : null;
    }
}
