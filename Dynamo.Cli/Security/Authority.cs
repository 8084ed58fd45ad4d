using System.Numerics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>A CA with its private key. It signs certificates and revocation lists.</summary>
internal sealed partial class Authority(X509Certificate2 own, DateTimeOffset now)
{
    /// <summary>Apple's systems refuse a server certificate that is valid for longer.</summary>
    public const int MaxServerDays = 825;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(3650);

    // Signatures are dated back, so that a machine whose clock is behind accepts them at once.
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);
    private static readonly Oid ServerAuthentication = new(KeyUsage.ServerAuth);
    private static readonly Oid ClientAuthentication = new(KeyUsage.ClientAuth);

    public X509Certificate2 Own => own;

    /// <summary>Another tool has made it: its name is not one that <see cref="Create"/> gives.</summary>
    public bool IsAdopted => !CreatedName().IsMatch(Holder.NameOf(own));

    public DateTimeOffset Expiry => new(own.NotAfter);

    public bool HasKeyIdentifier => own.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any();

    private X509SignatureGenerator Signer => own.GetRSAPrivateKey() is { } rsa
        ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
        : X509SignatureGenerator.CreateForECDsa(own.GetECDsaPrivateKey()!);

    private X509AuthorityKeyIdentifierExtension KeyIdentifier =>
        X509AuthorityKeyIdentifierExtension.CreateFromCertificate(own, HasKeyIdentifier, includeIssuerAndSerial: !HasKeyIdentifier);

    /// <summary>Makes a CA with a random common name, because grants tell issuers apart by it.</summary>
    /// <returns>Its certificate and its key, in PEM.</returns>
    public static (string Certificate, string Key) Create(DateTimeOffset now)
    {
        using var key = NewKey();
        var name = new X500DistinguishedName($"CN=dynamo-{RandomNumberGenerator.GetHexString(8, lowercase: true)}, O=dynamo");
        var request = Request(name, key, X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign);
        using var certificate = request.CreateSelfSigned(now - Backdating, now + Lifetime);
        return (certificate.ExportCertificatePem() + "\n", key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <exception cref="UsageException">The certificate is not a CA's.</exception>
    /// <exception cref="CryptographicException">A file is malformed, or the two do not match.</exception>
    public static Authority Read(FileContent certificate, FileContent key, DateTimeOffset now)
    {
        var own = Pem.ChainWithKey(certificate, key, password: "")[0];
        if (!own.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority))
            throw new UsageException($"{certificate.Path} is not the certificate of a CA");
        return new Authority(own, now);
    }

    /// <summary>The same CA for another ten years. All that it has signed stays valid.</summary>
    public X509Certificate2 Extend()
    {
        var request = new CertificateRequest(own.SubjectName, own.PublicKey, HashAlgorithmName.SHA256);
        foreach (var extension in own.Extensions) request.CertificateExtensions.Add(extension);
        // Certificates of other tools may name their issuer by its serial number.
        var serial = IsAdopted ? own.SerialNumberBytes.ToArray() : RandomNumberGenerator.GetBytes(16);
        var end = Expiry > now + Lifetime ? Expiry : now + Lifetime;
        return request.Create(own.SubjectName, Signer, new DateTimeOffset(own.NotBefore), end, serial);
    }

    /// <summary>A CA with a new key and the same subject, so that grants hold.</summary>
    /// <returns>Its certificate, and its key in PEM.</returns>
    public (X509Certificate2 Certificate, string Key) WithNewKey()
    {
        using var key = NewKey();
        var request = new CertificateRequest(own.SubjectName, key, HashAlgorithmName.SHA256);
        var kept = own.Extensions.Where(e => e is not (X509SubjectKeyIdentifierExtension or X509AuthorityKeyIdentifierExtension));
        foreach (var extension in kept) request.CertificateExtensions.Add(extension);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return (request.CreateSelfSigned(now - Backdating, now + Lifetime), key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <returns>A certificate with a new private key. It expires with the CA at the latest.</returns>
    public X509Certificate2 Sign(Holder holder, int days)
    {
        using var key = NewKey();
        var request = Request(holder.Subject, key, X509KeyUsageFlags.DigitalSignature);
        // A client that is named like a host must not pass for that host's HTTPS server.
        OidCollection purposes = [ClientAuthentication];
        if (holder.Role is not (Role.Admin or Role.Client)) purposes.Add(ServerAuthentication);
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(purposes, critical: false));
        request.CertificateExtensions.Add(KeyIdentifier);
        if (holder.Hosts is { } hosts) request.CertificateExtensions.Add(hosts);
        var end = days < (Expiry - now).TotalDays ? now.AddDays(days) : Expiry;
        // Backdating must not push a certificate over Apple's limit, which counts the last second too.
        if (days == MaxServerDays && end < Expiry) end -= Backdating + TimeSpan.FromSeconds(1);
        using var signed = request.Create(own.SubjectName, Signer, now - Backdating, end, RandomNumberGenerator.GetBytes(16));
        return signed.CopyWithPrivateKey(key);
    }

    /// <summary>The list is valid for as long as the CA, so nobody has to sign it again.</summary>
    public byte[] Sign(CertificateRevocationListBuilder list, BigInteger number) => list.Build(
        own.SubjectName, Signer, number, Expiry > now ? Expiry : now, HashAlgorithmName.SHA256, KeyIdentifier, now - Backdating);

    public static bool HasIssued(X509Certificate2 root, X509Certificate2 certificate) =>
        certificate.Issuer == root.Subject && certificate.Subject != root.Subject
        && RevocationList.MayBeSignedBy(certificate.RawData, root);

    [GeneratedRegex(@"\Adynamo-[0-9a-f]{8}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex CreatedName();

    private static ECDsa NewKey() => ECDsa.Create(ECCurve.NamedCurves.nistP256);

    private static CertificateRequest Request(X500DistinguishedName subject, ECDsa key, X509KeyUsageFlags usage)
    {
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var isAuthority = usage.HasFlag(X509KeyUsageFlags.KeyCertSign);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(usage, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request;
    }
}
