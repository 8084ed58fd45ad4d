using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>Reads certificates and private keys from PEM files.</summary>
internal static class Pem
{
    public static bool IsIn(FileContent file) => file.ToText().Contains("-----BEGIN ", StringComparison.Ordinal);

    /// <summary>The content of each block that has this label.</summary>
    /// <exception cref="CryptographicException">One is malformed.</exception>
    public static List<byte[]> BlocksIn(FileContent file, string label)
    {
        var text = file.ToText().AsSpan();
        var begun = text.Count($"-----BEGIN {label}-");
        var blocks = new List<byte[]>();
        while (PemEncoding.TryFind(text, out var found))
        {
            if (text[found.Label].SequenceEqual(label))
                blocks.Add(Convert.FromBase64String(text[found.Base64Data].ToString()));
            text = text[found.Location.End..];
        }
        // TryFind skips malformed blocks, which would silently drop a revocation or a part of a chain.
        if (blocks.Count < begun)
            throw new CryptographicException($"a block '{label}' of {file.Path} is truncated or malformed");
        return blocks;
    }

    /// <exception cref="CryptographicException">One is malformed.</exception>
    public static X509Certificate2[] CertificatesIn(FileContent file)
    {
        var blocks = BlocksIn(file, "CERTIFICATE");
        try
        {
            return [.. blocks.Select(block => X509CertificateLoader.LoadCertificate(block))];
        }
        catch (CryptographicException e)
        {
            throw new CryptographicException($"{file.Path} has a malformed certificate", e);
        }
    }

    /// <returns>The certificates of the chain. The first has the private key.</returns>
    /// <param name="password">Used only if the key is encrypted.</param>
    /// <exception cref="CryptographicException">A part is missing or malformed, or the two do not match.</exception>
    public static X509Certificate2[] ChainWithKey(FileContent chain, FileContent key, string? password)
    {
        if (CertificatesIn(chain) is not [var first, .. var issuers])
            throw new CryptographicException($"{chain.Path} has no certificate in PEM");
        var keyText = key.ToText();
        if (!keyText.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new CryptographicException($"{key.Path} has no private key in PEM: name the file that has the key");
        if (keyText.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
            throw new CryptographicException($"{key.Path} is encrypted in OpenSSL's legacy format: convert it to PKCS#8");
        var isEncrypted = keyText.Contains("ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal);
        try
        {
            var own = isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(first.ExportCertificatePem(), keyText, password)
                : X509Certificate2.CreateFromPem(first.ExportCertificatePem(), keyText);
            return [own, .. issuers];
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            var cause = isEncrypted ? "has another password, is malformed," : "is malformed, is neither RSA nor ECDSA,";
            throw new CryptographicException(
                $"the key in {key.Path} {cause} or does not match the first certificate in {chain.Path}", e);
        }
    }
}
