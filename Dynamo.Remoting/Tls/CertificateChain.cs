using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>A certificate with the intermediates that a TLS handshake sends along.</summary>
public static class CertificateChain
{
    /// <exception cref="CryptographicException">Not PKCS#12, a wrong password, or no private key.</exception>
    public static SslStreamCertificateContext Load(byte[] pkcs12, string? password, X509KeyStorageFlags flags = default)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(pkcs12, password, flags);
        return Of(all.FirstOrDefault(certificate => certificate.HasPrivateKey), all);
    }

    internal static SslStreamCertificateContext Of(X509Certificate2? own, X509Certificate2Collection? issuers = null) =>
        own is { HasPrivateKey: true }
            ? SslStreamCertificateContext.Create(own, issuers, offline: true)
            : throw new CryptographicException("it has no private key");
}
