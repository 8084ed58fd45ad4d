using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>Judges the extended key usage of a certificate (RFC 5280, section 4.2.1.12).</summary>
internal static class KeyUsage
{
    public const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    public const string ClientAuth = "1.3.6.1.5.5.7.3.2";
    private const string Any = "2.5.29.37.0";

    /// <param name="mayBeNode">Either usage is enough, because some CAs issue only one of them.</param>
    /// <returns>Null: the certificate is accepted.</returns>
    public static string? WhyNot(X509Certificate2 certificate, bool mayBeNode)
    {
        if (Allows(certificate, ClientAuth)) return null;
        if (!mayBeNode) return "its extended key usage lacks clientAuth";
        return Allows(certificate, ServerAuth) ? null : "its extended key usage has neither serverAuth nor clientAuth";
    }

    /// <summary>Holds the intermediate CAs of a chain to the rule of its leaf.</summary>
    /// <param name="chain">The leaf first, and the root last.</param>
    /// <inheritdoc cref="WhyNot"/>
    public static string? WhyNotIssuers(IReadOnlyList<X509Certificate2> chain, bool mayBeNode) => (
        from issuer in chain.Skip(1).SkipLast(1)
        let reason = WhyNot(issuer, mayBeNode)
        where reason is not null
        select $"its issuer ({issuer.Subject}) is for another purpose: {reason}").FirstOrDefault();

    /// <returns>Null: the certificate has both usages, or neither.</returns>
    public static string? MissingHalfOf(X509Certificate2 certificate)
    {
        var isServer = Allows(certificate, ServerAuth);
        if (isServer == Allows(certificate, ClientAuth)) return null;
        return isServer ? "clientAuth" : "serverAuth";
    }

    private static bool Allows(X509Certificate2 certificate, string usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>()
            .All(extension => extension.EnhancedKeyUsages[usage] is not null || extension.EnhancedKeyUsages[Any] is not null);
}
