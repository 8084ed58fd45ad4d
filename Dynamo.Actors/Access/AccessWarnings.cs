using Akka.Actor;
using Akka.Configuration;
using Dynamo.Core.Access;
using Dynamo.Core.Membership;
using Dynamo.Remoting;

namespace Dynamo.Actors.Access;

/// <summary>The ways around a node's grants, for its status and for the commands that change grants.</summary>
internal static class AccessWarnings
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    public static IEnumerable<string> Of(ActorSystem system, ClusterState? state, string site)
    {
        var access = AccessControl.Of(system);
        if (!access.Policy.IsChosen) yield break;
        if (WhyUnenforced(system.Settings.Config) is { } cause)
            yield return $"grants are not enforced for the .NET client and the CLI, because {cause}";
        if (access.ServesHttpWithoutTokens)
            yield return "grants are not enforced over HTTP, because dynamo.http.tokens is not set";
        if (state?.Links.PeersOf(site).ToArray() is [_, ..] peers)
        {
            yield return $"grants hold only in {site}: the same credentials may be valid in {string.Join(", ", peers)}, "
                + "so grant and revoke there too";
        }
    }

    /// <summary>Also the credentials that this node does not know. Status omits those, since nodes may have different tokens.</summary>
    public static IEnumerable<string> ForCommands(ActorSystem system, ClusterState state, string site) =>
        GrantSlips.AtNode(state.Entries, AccessControl.Of(system).Tokens?.Invoke(), MessageGates.Of(system).Trust?.Issuers)
            .Concat(Of(system, state, site));

    /// <returns>Null: the transport knows the certificate and role of each client.</returns>
    public static string? WhyUnenforced(Config config) => NodeExposure.WhyPortIsOpen(config) ?? (
        !config.IsOn($"{Tcp}.ssl.use-roles") ? "ssl.use-roles is off"
        : !TlsSettings.NamesCertificate(config.GetConfig($"{Tcp}.ssl")) ? "a certificate that is given in code has no roles"
        : config.GetStringList($"{Tcp}.dial-only", []).Count == 0 ? "a client can take a node's address while dial-only is empty"
        : null);
}
