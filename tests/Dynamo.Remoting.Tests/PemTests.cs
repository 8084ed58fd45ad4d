using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

/// <summary>A certificate as a chain and a key in PEM, as cert-manager and ACME clients write them.</summary>
public sealed class PemTests : TransportTest
{
    [Fact]
    public async Task Nodes_with_PEM_files_connect_through_the_intermediate_of_their_chain()
    {
        using var root = new TestAuthority();
        using var intermediate = new TestAuthority("intermediate", root);
        var (chain, key) = NewPair(intermediate);
        var (chainFile, keyFile) = ($"{root.PemFile}.crt", $"{root.PemFile}.key");
        await File.WriteAllTextAsync(chainFile, chain);
        await File.WriteAllTextAsync(keyFile, key);
        var hocon = $$"""
            {{root.Hocon("node")}}
            ssl.certificate { path = "{{chainFile}}", key = "{{keyFile}}" }
            """;
        var (a, b) = (await Start(hocon), await Start(hocon));
        var (here, _, _, inbox) = await a.TalkTo(b);
        Assert.True(here.Write(Numbered(1, 100)));
        AssertNumbered(1, 100, await inbox.Next());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_old_pair_stays_until_both_files_are_replaced(bool keyFirst)
    {
        using var root = new TestAuthority();
        var (old, next) = (NewPair(root), NewPair(root));
        var (chainFile, keyFile) = ($"{root.PemFile}.crt", $"{root.PemFile}.key");
        File.WriteAllText(chainFile, old.Chain);
        File.WriteAllText(keyFile, old.Key);
        var failures = new List<Exception>();
        var watched = CertificateChain.Watch(
            chainFile, keyFile, (chain, key) => CertificateChain.Load(chain, key, ""), failures.Add, new SecondPerReading());

        File.WriteAllText(keyFirst ? keyFile : chainFile, keyFirst ? next.Key : next.Chain);
        AssertServes(old.Chain, watched.Value);
        AssertServes(old.Chain, watched.Value);
        File.WriteAllText(keyFirst ? chainFile : keyFile, keyFirst ? next.Chain : next.Key);
        AssertServes(next.Chain, watched.Value);
        Assert.Equal(keyFirst ? 0 : 1, failures.Count);
    }

    [Theory]
    [InlineData("PKCS#1")]
    [InlineData("PKCS#8")]
    [InlineData("encrypted")]
    [InlineData("in the certificate's file")]
    [InlineData("UTF-16 and CRLF")]
    public void A_key_is_read_in_its_usual_formats(string format)
    {
        using var rsa = RSA.Create(2048);
        using var certificate = new CertificateRequest("CN=a", rsa, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        var (chain, plain) = (certificate.ExportCertificatePem(), rsa.ExportPkcs8PrivateKeyPem());
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 1);
        var key = format switch
        {
            "PKCS#1" => Text("key", rsa.ExportRSAPrivateKeyPem()),
            "PKCS#8" => Text("key", plain),
            "encrypted" => Text("key", rsa.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption)),
            "UTF-16 and CRLF" => new FileContent("key", Encoding.Unicode.GetBytes($"\uFEFF{plain.ReplaceLineEndings("\r\n")}")),
            _ => null,
        };
        AssertServes(chain, CertificateChain.Load(Text("chain", key is null ? $"{plain}\n{chain}" : chain), key, "secret"));
    }

    [Theory]
    [InlineData("no key", "chain has no private key in PEM")]
    [InlineData("swapped", "chain has no certificate in PEM")]
    [InlineData("other key", "does not match the first certificate in chain")]
    [InlineData("truncated", "a block 'CERTIFICATE' of chain is truncated or malformed")]
    [InlineData("text", "chain is neither PKCS#12 nor PEM")]
    [InlineData("PKCS#12", "chain is not PEM, and only PEM takes a key file")]
    public void An_error_names_the_file_and_the_cause(string fault, string message)
    {
        using var root = new TestAuthority();
        var pair = NewPair(root);
        var (chain, key) = fault switch
        {
            "no key" => (Text("chain", pair.Chain), null),
            "swapped" => (Text("chain", pair.Key), Text("key", pair.Chain)),
            "other key" => (Text("chain", pair.Chain), Text("key", NewPair(root).Key)),
            "truncated" => (Text("chain", pair.Chain[..^60]), Text("key", pair.Key)),
            "text" => (Text("chain", "not found"), null),
            _ => (new FileContent("chain", root.Own.Export(X509ContentType.Pkcs12, "")), (FileContent?)Text("key", pair.Key)),
        };
        var error = Assert.Throws<CryptographicException>(() => CertificateChain.Load(chain, key, ""));
        Assert.Contains(message, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_PKCS12_file_without_a_password_can_replace_one_that_had_one()
    {
        using var root = new TestAuthority();
        FileContent Export(string password) => new("file", root.Own.Export(X509ContentType.Pkcs12, password));
        AssertServes(root.Own.ExportCertificatePem(), CertificateChain.Load(Export(""), key: null, "former"));
        Assert.ThrowsAny<CryptographicException>(() => CertificateChain.Load(Export("other"), key: null, "former"));
    }

    private static FileContent Text(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));

    private static void AssertServes(string chain, SslStreamCertificateContext served)
    {
        Assert.StartsWith(served.TargetCertificate.ExportCertificatePem(), chain, StringComparison.Ordinal);
        Assert.True(served.TargetCertificate.HasPrivateKey);
    }

    private static (string Chain, string Key) NewPair(TestAuthority issuer)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var signed = new CertificateRequest("OU=node, CN=n1", key, HashAlgorithmName.SHA256)
            .Create(issuer.Own, new(issuer.Own.NotBefore), new(issuer.Own.NotAfter), RandomNumberGenerator.GetBytes(8));
        return ($"{signed.ExportCertificatePem()}\n{issuer.Own.ExportCertificatePem()}\n", key.ExportECPrivateKeyPem());
    }
}
