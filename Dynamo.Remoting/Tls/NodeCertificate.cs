using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>Judges a node's own certificate as its peers will, assuming that they have the same settings.</summary>
internal static class NodeCertificate
{
    /// <summary>Why peers could not connect with this node; null: they can.</summary>
    public static string? FaultOf(TlsSettings tls)
    {
        if (tls.Trust.WhyRootless() is { } rootless) return rootless;
        var own = tls.Chain();
        var reason = WhyNoNode(tls, own.TargetCertificate) ?? tls.Trust.WhyNotOwn(own);
        return reason is null ? null : $"ssl.certificate will be refused by other nodes: {reason}";
    }

    /// <returns>Null: nothing is missing.</returns>
    public static string? UsageWarningOf(X509Certificate2 own) => KeyUsage.MissingHalfOf(own) is { } missing
        ? $"the extended key usage of ssl.certificate lacks {missing}: a node should have serverAuth and clientAuth"
        : null;

    /// <summary>Keeps a node from replacing its certificate by a worse one. A client may take any.</summary>
    /// <exception cref="CryptographicException">The next certificate would not work.</exception>
    public static void CheckReplacement(
        TlsSettings tls, SslStreamCertificateContext current, SslStreamCertificateContext next, ILoggingAdapter log)
    {
        if (WhyNoNode(tls, current.TargetCertificate) is not null) return;
        var certificate = next.TargetCertificate;
        var reason = WhyNoNode(tls, certificate) ?? WhyOtherSite(tls, current.TargetCertificate, certificate);
        // A node that does not trust its current certificate may have peers that do, and must stay renewable.
        if (tls.Trust.WhyNotOwn(current) is null) reason ??= tls.Trust.WhyNotOwn(next);
        if (reason is not null)
            throw new CryptographicException($"other nodes would refuse the new one ({certificate.Subject}): {reason}");
        if (TlsSettings.IsOfNode(certificate) && UsageWarningOf(certificate) is { } warning) log.Warning("{0}", warning);
    }

    private static string? WhyNoNode(TlsSettings tls, X509Certificate2 own)
    {
        // The role of node@SITE is relative to the own certificate, which may be loading.
        var hasOtherRole = tls.Roles is not null && !TlsSettings.IsOfNode(own);
        if (hasOtherRole && tls.WhyNoRole(own, ofServer: true) is { } reason) return reason;
        return tls.Trust.IsSuppressed ? null : KeyUsage.WhyNot(own, mayBeNode: true);
    }

    private static string? WhyOtherSite(TlsSettings tls, X509Certificate2 current, X509Certificate2 next)
    {
        var own = TlsSettings.UnitOf(current);
        var given = TlsSettings.UnitOf(next);
        return tls.Roles is not null && TlsSettings.AreOfTwoSites(own, given) ? $"its role is {given}, not {own}" : null;
    }
}
