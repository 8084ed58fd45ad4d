using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Dynamo.Client;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>The certificates and access tokens of a world with TLS, as docs/operate/security.md describes them.</summary>
internal sealed class Credentials : IDisposable
{
    public const string AdminToken = "admin-token-of-a-test", ClientToken = "client-token-of-a-test";
    public const string Admin = "ops", Application = "app";
    private const string Node = "node", Password = "password";
    private readonly string _folder = Directory.CreateTempSubdirectory("dynamo-credentials-").FullName;
    private readonly DateTimeOffset _notBefore = DateTimeOffset.UtcNow.AddDays(-1);

    public Credentials()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Tenant.Issuer}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var authority = request.CreateSelfSigned(_notBefore, _notBefore.AddYears(2));
        File.WriteAllText(Authority, authority.ExportCertificatePem());
        Sign(authority, Node, "node");
        Sign(authority, Admin, "admin");
        Sign(authority, Application, "client");
        Sign(authority, Tenant.Name, "client");
        File.WriteAllLines(
            Tokens, [$"admin never {Admin} {HashOf(AdminToken)}", $"client never {Application} {HashOf(ClientToken)}"]);
    }

    public string Settings => $$"""
        dynamo.http.tokens = "{{Tokens}}"
        akka.remote.dot-netty.tcp {
          enable-ssl = on
          ssl {
            certificate { path = "{{FileOf(Node)}}", password = "{{Password}}" }
            require-mutual-authentication = on
            authorities = "{{Authority}}"
          }
        }
        """;

    public Dictionary<string, string> AdminVariables => new()
    {
        ["DYNAMO_TLS_CERTIFICATE"] = FileOf(Admin),
        ["DYNAMO_TLS_PASSWORD"] = Password,
        ["DYNAMO_TLS_AUTHORITIES"] = Authority,
    };

    private string Authority => Path.Combine(_folder, "authority.pem");

    private string Tokens => Path.Combine(_folder, "tokens");

    public DynamoTls TlsOf(string holder) => new(FileOf(holder), Password, Authority);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string HashOf(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private string FileOf(string holder) => Path.Combine(_folder, $"{holder}.p12");

    private void Sign(X509Certificate2 authority, string holder, string role)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={holder}, OU={role}", key, HashAlgorithmName.SHA256);
        using var signed = request.Create(authority, _notBefore, _notBefore.AddYears(1), RandomNumberGenerator.GetBytes(8));
        using var withKey = signed.CopyWithPrivateKey(key);
        File.WriteAllBytes(FileOf(holder), withKey.Export(X509ContentType.Pkcs12, Password));
    }
}
