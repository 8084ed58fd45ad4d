using System.Collections.Immutable;
using Dynamo.Core.Access;
using Dynamo.Http.Errors;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Access;

/// <summary>
/// Refuses the requests that no token could stop. A page that an operator visits could otherwise administer the cluster:
/// by a plain form, or by a name of its own that leads to the node.
/// </summary>
/// <param name="hosts">The node's names that have a dot.</param>
internal sealed class StrangerGuard(HttpAudience audience, ImmutableArray<string> hosts)
{
    public RequestDelegate Guarding(RequestDelegate next) =>
        http => WhyNot(http.Request) is { } reason ? throw new ProblemException(403, reason) : next(http);

    private string? WhyNot(HttpRequest request)
    {
        // As it was sent, because request.Host decodes punycode.
        var (host, origin) = (new HostString(request.Headers.Host.ToString()), request.Headers.Origin.ToString());
        if (origin.Length > 0 && !IsSameOrigin(origin, host)) return $"Origin: cross-origin requests from '{origin}' are not allowed";
        if (audience == HttpAudience.TokenHolders || TokenGuard.RoleFor(request.Path) == AccessRole.Nobody) return null;
        if (audience == HttpAudience.Nobody) return Exposure.OnlyHealth;
        return Exposure.IsOwnHost(host.Host, hosts) ? null
            : $"Host: '{host.Host}' is not a name of this node: use its IP address, or add the name to dynamo.network.http-hosts";
    }

    private static bool IsSameOrigin(string origin, HostString host) =>
        Uri.TryCreate(origin, UriKind.Absolute, out var from) && from.Authority.Equals(host.Value, StringComparison.OrdinalIgnoreCase);
}
