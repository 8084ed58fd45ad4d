using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Akka.Event;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>Key usages, missing roots, a node's judgement of its own certificate, and a client's revocation lists.</summary>
public sealed class CertificateFitnessTests : IDisposable
{
    private const string Mail = "1.3.6.1.5.5.7.3.4";
    private const string Any = "2.5.29.37.0";
    private const string NoClient = "its extended key usage lacks clientAuth";
    private const string Neither = "its extended key usage has neither serverAuth nor clientAuth";
    private const string NoRoot =
        "ssl.authorities has the intermediate CA CN=issuing without its root: add the certificate of CN=authority";
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private readonly TestAuthority _root = new();

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("admin", "", null)]
    [InlineData("admin", Any, null)]
    [InlineData("admin", KeyUsage.ClientAuth, null)]
    [InlineData("admin", Mail, NoClient)]
    [InlineData("admin", KeyUsage.ServerAuth, NoClient)]
    [InlineData("client", $"{Mail} {KeyUsage.ServerAuth}", NoClient)]
    [InlineData("node", KeyUsage.ServerAuth, null)]
    [InlineData("node@west", KeyUsage.ClientAuth, null)]
    [InlineData("link", KeyUsage.ServerAuth, null)]
    [InlineData("node", Mail, Neither)]
    public void A_peer_needs_the_key_usage_of_its_role(string unit, string usages, string? refusal)
    {
        _root.Issue("peer", unit, Day, usages.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        foreach (var roles in (string[])["on", "off"])
            Assert.Equal(refusal, RefusalOf(Settings($"{_root.Hocon("node@east")}\nssl.use-roles = {roles}"), _root));
    }

    [Theory]
    [InlineData(KeyUsage.ServerAuth, "lacks clientAuth")]
    [InlineData(KeyUsage.ClientAuth, "lacks serverAuth")]
    public void A_node_with_one_key_usage_is_only_warned(string usage, string warning)
    {
        var hocon = _root.Hocon("node");
        Assert.Null(NodeCertificate.UsageWarningOf(Settings(hocon).Own()));
        _root.Issue("node", "node", Day, usage);
        var tls = Settings(hocon);
        Assert.Null(NodeCertificate.FaultOf(tls));
        Assert.Contains(warning, NodeCertificate.UsageWarningOf(tls.Own()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("admin", KeyUsage.ClientAuth, null)]
    [InlineData("admin", KeyUsage.ServerAuth, NoClient)]
    [InlineData("admin", Mail, NoClient)]
    [InlineData("node", KeyUsage.ServerAuth, null)]
    [InlineData("node", Mail, Neither)]
    public void An_issuing_CA_needs_the_key_usage_of_its_holders_role(string unit, string usage, string? refusal)
    {
        using var issuing = new TestAuthority("issuing", _root, usage);
        issuing.Issue("peer", unit, Day);
        var expected = refusal is null ? null : $"its issuer (CN=issuing) is for another purpose: {refusal}";
        File.AppendAllText(_root.PemFile, $"\n{issuing.Own.ExportCertificatePem()}");
        var tls = Settings(issuing.Hocon("node"));
        Assert.Equal(expected, RefusalOf(tls, issuing));
        Assert.Equal(usage == Mail, NodeCertificate.FaultOf(tls) is not null);
    }

    [Fact]
    public void An_issuing_CA_alone_is_no_anchor_and_its_missing_root_is_named()
    {
        using var issuing = new TestAuthority("issuing", _root);
        issuing.Issue("peer", "admin", Day);
        Assert.Null(NodeCertificate.FaultOf(Settings(issuing.Hocon("node"))));
        var tls = Settings($"{issuing.Hocon("node")}\nssl {{ authorities = \"{issuing.PemFile}\", revoked = \"\" }}");
        Assert.Equal((NoRoot, NoRoot), (NodeCertificate.FaultOf(tls), RefusalOf(tls, issuing)));
    }

    [Theory]
    [InlineData("renewed", null)]
    [InlineData("client", "the role client is not that of a node")]
    [InlineData("foreign", "no trusted authority has signed it")]
    [InlineData("revoked", "it is revoked")]
    [InlineData("mail", Neither)]
    [InlineData("other site", "its role is node@west, not node@east")]
    public void A_working_certificate_is_replaced_only_by_one_that_works(string kind, string? refusal)
    {
        using var stranger = new TestAuthority();
        var next = Load(kind switch
        {
            "client" => _root.Issue("next", "client", Day),
            "foreign" => stranger.Issue("next", "node@east", Day),
            "mail" => _root.Issue("next", "node@east", Day, Mail),
            "other site" => _root.Issue("next", "node@west", Day),
            _ => _root.Issue("next", "node@east", Day),
        });
        if (kind == "revoked") _root.Revoke("next");
        var tls = Settings(_root.Hocon("node@east"));

        var error = Record.Exception(() => NodeCertificate.CheckReplacement(tls, tls.Chain(), next, NoLogger.Instance));

        Assert.Equal(refusal, error?.Message.Split("): ")[1]);
    }

    [Theory]
    [InlineData("node")]
    [InlineData("client")]
    public void A_certificate_of_a_CA_that_only_the_peers_trust_can_be_renewed(string role)
    {
        using var stranger = new TestAuthority();
        var (current, next) = (Load(stranger.Issue("own", role, Day)), Load(stranger.Issue("own", role, Day)));
        var tls = Settings(_root.Hocon("node"));
        Assert.Null(Record.Exception(() => NodeCertificate.CheckReplacement(tls, current, next, NoLogger.Instance)));
    }

    [Fact]
    public void A_client_skips_the_lists_of_CAs_that_it_does_not_trust()
    {
        using var namesake = new TestAuthority();
        _root.Issue("peer", "node", Day);
        using var peer = _root.CertificateOf("peer");
        namesake.Revoke(peer);
        var hocon = $"{_root.Hocon("client")}\nssl.revoked = \"{namesake.RevokedFile}\"";
        Assert.IsType<CryptographicException>(Assert.Throws<ConfigurationException>(() => Settings(hocon)).InnerException);
        hocon += "\nssl.skip-untrusted-lists = on";
        Assert.Null(RefusalOf(Settings(hocon), _root));

        _root.Revoke(peer);
        File.AppendAllText(namesake.RevokedFile, $"\n{_root.Revoked.ToText()}");
        Assert.Equal("it is revoked", RefusalOf(Settings(hocon), _root));
    }

    [Fact]
    public void The_expiry_of_a_root_is_that_of_its_latest_certificate()
    {
        using var unused = new TestAuthority("unused", root: null);
        var request = new CertificateRequest(_root.Own.SubjectName, _root.Own.GetECDsaPrivateKey()!, HashAlgorithmName.SHA256);
        foreach (var extension in _root.Own.Extensions) request.CertificateExtensions.Add(extension);
        using var extended = request.CreateSelfSigned(new(_root.Own.NotBefore), new(_root.Own.NotAfter.AddYears(5)));
        File.AppendAllText(_root.PemFile, $"\n{unused.Own.ExportCertificatePem()}\n{extended.ExportCertificatePem()}");
        var (name, root) = Assert.Single(new CertificatesInUse(Settings(_root.Hocon("node")), () => []).Roots());
        Assert.Equal(("authority", extended.NotAfter), (name, root.NotAfter));
    }

    private static SslStreamCertificateContext Load(string file) => CertificateChain.Load(File.ReadAllBytes(file), "");

    private static TlsSettings Settings(string hocon) =>
        TlsSettings.From(ConfigurationFactory.ParseString(hocon).GetConfig("ssl"), NoLogger.Instance);

    private static string? RefusalOf(TlsSettings tls, TestAuthority signer)
    {
        using var certificate = signer.CertificateOf("peer");
        string? refusal = null;
        tls.Validator("peer", NoLogger.Instance, ofServer: false, reason => refusal = reason)(tls, certificate, null, default);
        return refusal?.Split("is refused: ")[1];
    }
}
