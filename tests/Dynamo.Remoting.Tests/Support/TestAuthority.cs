using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting.Tests.Support;

/// <summary>An authority that signs certificates with roles, in a folder that is deleted with it.</summary>
public sealed class TestAuthority : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("dynamo-authority-").FullName;
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _own;
    private readonly CertificateRevocationListBuilder _revoked = new();
    private readonly TestAuthority _root;
    private int _lists;

    public TestAuthority()
        : this("authority", root: null)
    {
    }

    /// <param name="root">Makes this an intermediate authority. Its holders trust only the root.</param>
    internal TestAuthority(string name, TestAuthority? root, string? usage = null)
    {
        _root = root ?? this;
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (usage is not null) request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: false));
        _own = root is null
            ? request.CreateSelfSigned(DateTimeOffset.UtcNow.AddYears(-2), DateTimeOffset.UtcNow.AddYears(1))
            : request.Create(root.Own, root.Own.NotBefore, root.Own.NotAfter, [1]).CopyWithPrivateKey(_key);
        File.WriteAllText(At("authority.pem"), _own.ExportCertificatePem());
        WriteRevoked();
    }

    public X509Certificate2 Own => _own;

    public string PemFile => At("authority.pem");

    public string RevokedFile => At("revoked.pem");

    internal FileContent Revoked => new(RevokedFile, File.ReadAllBytes(RevokedFile));

    /// <summary>The certificate that a name has now.</summary>
    public X509Certificate2 CertificateOf(string name) => X509CertificateLoader.LoadPkcs12FromFile(At(name), "");

    /// <param name="role">The certificate's organizational unit.</param>
    /// <returns>The settings of a transport that shows the certificate and asks for one.</returns>
    public string Hocon(string role, bool isExpired = false, string name = "node")
    {
        Issue(name, role, TimeSpan.FromDays(isExpired ? -1 : 1));
        return $$"""
            enable-ssl = on
            ssl {
              certificate { path = "{{At(name)}}", password = "" }
              require-mutual-authentication = on
              authorities = "{{_root.At("authority.pem")}}"
              revoked = "{{_root.At("revoked.pem")}}"
              use-roles = on
              roles { node = ["*"], link = [L], admin = [A], client = [C, "/system/receptionist"] }
            }
            """;
    }

    /// <summary>Replaces the name's certificate, atomically.</summary>
    /// <param name="usages">The OIDs of its extended key usage. None: it lacks the extension.</param>
    /// <returns>Its file.</returns>
    public string Issue(string name, string role, TimeSpan lifetime, params string[] usages)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"OU={role}, CN={name}", key, HashAlgorithmName.SHA256);
        OidCollection oids = [.. usages.Select(usage => new Oid(usage))];
        if (oids.Count > 0) request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(oids, critical: false));
        var now = DateTimeOffset.UtcNow;
        using var signed = request.Create(_own, now.AddDays(-30), now + lifetime, RandomNumberGenerator.GetBytes(8));
        using var whole = signed.CopyWithPrivateKey(key);
        using var issuer = X509CertificateLoader.LoadCertificate(_own.RawData);
        X509Certificate2Collection chain = [whole, issuer];
        File.WriteAllBytes(At($"{name}.new"), chain.Export(X509ContentType.Pkcs12, "")!);
        File.Move(At($"{name}.new"), At(name), overwrite: true);
        return At(name);
    }

    /// <summary>Revokes the certificate that a name has now.</summary>
    public void Revoke(string name)
    {
        using var certificate = CertificateOf(name);
        Revoke(certificate);
    }

    public void Revoke(X509Certificate2 certificate)
    {
        _revoked.AddEntry(certificate);
        WriteRevoked();
    }

    public void Dispose()
    {
        _own.Dispose();
        _key.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private void WriteRevoked()
    {
        var list = _revoked.Build(_own, ++_lists, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
        File.WriteAllText(At("revoked.pem"), PemEncoding.WriteString("X509 CRL", list));
    }

    private string At(string name) => Path.Combine(_folder, name).Replace('\\', '/');
}
