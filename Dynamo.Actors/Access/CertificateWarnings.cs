using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Dynamo.Core.Access;
using Dynamo.Remoting;

namespace Dynamo.Actors.Access;

/// <summary>What a node tells its operator about certificates.</summary>
internal static class CertificateWarnings
{
    private const int MaxClients = 5;

    // A CA's new certificate has to reach every node and client.
    private static readonly TimeSpan AuthorityNotice = TimeSpan.FromDays(90);

    /// <summary>The faults of the node's own files.</summary>
    public static IEnumerable<string> AtStart(ActorSystem system)
    {
        if (CertificatesInUse.Of(system) is not { Tls: { Custom: null } tls }) yield break;
        if (NodeCertificate.FaultOf(tls) is { } fault) yield return fault;
        if (NodeCertificate.UsageWarningOf(tls.Own()) is { } usage) yield return usage;
    }

    /// <summary>The certificates in use that expire soon. Nodes use the same words, so that status can merge them.</summary>
    public static IEnumerable<string> OfExpiry(ActorSystem system)
    {
        var certificates = CertificatesInUse.Of(system);
        var own = certificates?.Tls.Chain();
        var https = AccessControl.Of(system).HttpsCertificate?.Invoke();
        if (own is not null && OfServed("the node's", own) is { } ofNode) yield return ofNode;
        if (https is not null && https != own && OfServed("the HTTPS", https) is { } ofHttps) yield return ofHttps;
        if (certificates is null) yield break;

        var clients = certificates.OfClients().TakeWhile(client => IsDue(client.First, CertificateWatch.Notice)).ToArray();
        foreach (var (holder, first) in clients.Take(MaxClients))
        {
            var credential = Credentials.OfCertificate(holder.Issuer, holder.Name);
            yield return $"the certificate of the client {credential} {CertificateWatch.ExpiryOf(first)}: renew it";
        }
        if (clients.Length > MaxClients)
            yield return $"more clients have certificates that expire within {CertificateWatch.Notice.Days} days";

        foreach (var (name, root) in certificates.Roots().Where(known => IsDue(known.Root, AuthorityNotice)))
            yield return $"the certificate of the CA {name} {CertificateWatch.ExpiryOf(root)}: extend the CA";
    }

    private static string? OfServed(string whose, SslStreamCertificateContext chain)
    {
        var first = CertificateWatch.FirstToExpire(chain);
        var name = first.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
        return IsDue(first, CertificateWatch.Notice) ? $"{whose} certificate {name} {CertificateWatch.ExpiryOf(first)}: renew it" : null;
    }

    private static bool IsDue(X509Certificate2 certificate, TimeSpan notice) => CertificateWatch.LeftOf(certificate) <= notice;
}
