using System.Collections.Immutable;
using System.Net;

namespace Dynamo.Core.Access;

/// <summary>Whom a node's HTTP endpoint serves. <c>/health</c> is open to all.</summary>
internal enum HttpAudience
{
    Nobody,
    TokenHolders,
    Anyone,
}

/// <summary>Decides whether a stranger could use a node's endpoints (docs/operate/security.md).</summary>
/// <param name="IsNetworkTrusted">The operator has opted out of authentication.</param>
/// <param name="IsPortLocal">The node's port is bound to a loopback address.</param>
/// <param name="WhyPortIsOpen">Null: the port demands a certificate of the cluster's own CAs.</param>
/// <param name="IsHttpLocal">HTTP is off, or bound to a loopback address.</param>
internal sealed record Exposure(
    bool IsNetworkTrusted, bool IsPortLocal, string? WhyPortIsOpen, bool IsHttpLocal, bool HasTokens)
{
    public const string OnlyHealth = "HTTP serves only /health, because the node has mutual TLS and no dynamo.http.tokens";

    private const string OptOut = "or set dynamo.network.trusted = on if everyone on the network may administer the cluster";

    public bool IsPortExposed => !IsPortLocal && WhyPortIsOpen is not null;

    public bool IsHttpExposed => !IsHttpLocal && !HasTokens;

    /// <summary>Null: the node may start.</summary>
    public string? WhyRefused => this switch
    {
        { IsNetworkTrusted: true } => null,
        { IsPortExposed: true } => $"the node's port is open to other machines, and {WhyPortIsOpen}: use mutual TLS, {OptOut}",
        { IsHttpExposed: true } => $"dynamo.http.hostname is open to other machines: set dynamo.http.tokens, {OptOut}",
        _ => null,
    };

    /// <summary>A local caller without a certificate must not get around mutual TLS by way of HTTP.</summary>
    public HttpAudience Http => HasTokens ? HttpAudience.TokenHolders
        : IsNetworkTrusted || (IsHttpLocal && WhyPortIsOpen is not null) ? HttpAudience.Anyone : HttpAudience.Nobody;

    /// <summary>Whether no web page can have this host name as its own, and so reach the node by DNS rebinding.</summary>
    /// <param name="listed">The names that the operator has given to the node.</param>
    public static bool IsOwnHost(string host, ImmutableArray<string> listed) => !host.Contains('.')
        || IPAddress.TryParse(host, out _) || listed.Contains(host.TrimEnd('.'), StringComparer.OrdinalIgnoreCase);
}
