using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>A certificate with the intermediates that a TLS handshake sends along.</summary>
internal static class CertificateChain
{
    private const byte SequenceTag = 0x30;
    private const int WrongPassword = unchecked((int)0x80070056);

    /// <exception cref="CryptographicException">Not PKCS#12, a wrong password, or no private key.</exception>
    public static SslStreamCertificateContext Load(byte[] pkcs12, string? password, X509KeyStorageFlags flags = default)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(pkcs12, password, flags);
        return Of(all.FirstOrDefault(certificate => certificate.HasPrivateKey), all);
    }

    /// <summary>
    /// Loads a PKCS#12 or PEM file, and again when it changes. A new certificate and its key file may arrive in either
    /// order: the old pair stays in use until the new ones match.
    /// </summary>
    /// <param name="keyPath">Empty: the certificate's file has the key.</param>
    /// <param name="load">Gets the certificate's file and the key's.</param>
    /// <param name="failed">Called once for each later content that cannot be loaded.</param>
    internal static ReloadedFile<SslStreamCertificateContext> Watch(
        string path, string keyPath, Func<FileContent, FileContent?, SslStreamCertificateContext> load,
        Action<Exception> failed, TimeProvider? time = null)
    {
        // A new key is of no use without a new certificate, and a certificate that fails is tried again at each check.
        var key = keyPath.Length == 0 ? null : new ReloadedFile<FileContent>(keyPath, content => content, failed, time);
        return new ReloadedFile<SslStreamCertificateContext>(path, content => load(content, key?.Value), failed, time);
    }

    /// <param name="key">Null: the certificate's file has the key.</param>
    /// <param name="password">Ignored if the file has none, so that such a file can replace one that had.</param>
    /// <exception cref="CryptographicException">A file is malformed, the password is wrong, or no key matches.</exception>
    internal static SslStreamCertificateContext Load(
        FileContent file, FileContent? key, string? password, X509KeyStorageFlags flags = default)
    {
        if (Pem.IsIn(file))
        {
            // TLS on Windows cannot use a key that was imported from PEM, but can after a trip through PKCS#12.
            var chain = new X509Certificate2Collection(Pem.ChainWithKey(file, key ?? file, password));
            return Load(chain.Export(X509ContentType.Pkcs12, "")!, "", flags);
        }
        if (file.Bytes is not [SequenceTag, ..]) throw new CryptographicException($"{file.Path} is neither PKCS#12 nor PEM");
        if (key is not null) throw new CryptographicException($"{file.Path} is not PEM, and only PEM takes a key file");
        try
        {
            return Load(file.Bytes, password, flags);
        }
        catch (CryptographicException e) when (e.HResult == WrongPassword && !string.IsNullOrEmpty(password))
        {
            return Load(file.Bytes, "", flags);
        }
    }

    internal static SslStreamCertificateContext Of(X509Certificate2? own, X509Certificate2Collection? issuers = null) =>
        own is { HasPrivateKey: true }
            ? SslStreamCertificateContext.Create(own, issuers, offline: true)
            : throw new CryptographicException("it has no private key");
}
