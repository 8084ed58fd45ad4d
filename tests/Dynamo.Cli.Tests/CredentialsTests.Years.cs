using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Dynamo.Cli.Security;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

// What the years bring: expiry, rotation, a CA that runs out, and the folders of earlier releases.
public sealed partial class CredentialsTests
{
    [Fact]
    public void The_list_has_each_certificate_with_its_day_and_state_and_writes_nothing()
    {
        FoundAt(DateTimeOffset.UtcNow.AddDays(-400), issuer => issuer.Issue(Holder.Create("client", "old job"), 365, null, false));
        Run("issue", "node@east", "n1", "--host", "a");
        Run("renew", "n1", "--days", "30");
        Run("issue", "admin", "ops");
        Run("revoke", "ops");
        var before = Files();
        var rows = Run("list").TrimEnd().Split('\n')
            .Select(row => row.Split("  ", StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        Assert.Equal(
            [
                $"CA current {CommonName(At("authority.pem"))}", "node@east renewed n1", "node@east current n1",
                "client expired old job", "admin revoked ops",
            ],
            rows.Select(row => $"{row[0]} {row[2]} {row[3]}"));
        Assert.Equal($"{Certificate("nodes", "n1").NotAfter.ToUniversalTime():yyyy-MM-dd}", rows.ElementAt(2)[1]);
        Assert.Equal(before, Files());
    }

    [Fact]
    public void A_rotation_keeps_the_old_token_and_the_role_until_the_old_one_is_retired()
    {
        Run("issue", "node", "n1", "--host", "a");
        Run("token", "add", "client", "reports", "--expires", "2999-01-01");
        Run("token", "add", "admin", "ops");
        var before = Read("tokens").Split('\n');
        Assert.Contains("give --expires", Refused("token", "rotate", "reports"), StringComparison.Ordinal);
        Run("token", "rotate", "reports", "--expires", "2999-02-02");
        Assert.Equal("client  2999-01-01  reports\nadmin   never       ops\nclient  2999-02-02  reports\n", Run("token", "list"));
        var newest = Read("tokens").Split('\n')[3];

        Run("token", "retire", "reports");
        Assert.Equal([before[0], before[2], newest, ""], Read("nodes", "n1", "tokens").Split('\n'));
        Run("token", "rotate", "ops");
        Run("token", "add", "admin", "ops", "--force");
        Assert.Equal("client  2999-02-02  reports\nadmin   never       ops\n", Run("token", "list"));
    }

    [Fact]
    public void A_client_gets_the_revocation_lists_and_no_tokens()
    {
        Run("issue", "node", "n1", "--host", "a");
        Assert.Contains(At("clients", "shop", "revoked.pem"), Run("issue", "client", "shop"), StringComparison.Ordinal);
        Assert.Contains("clients' folders too", Run("revoke", "n1"), StringComparison.Ordinal);
        Assert.Equal(Read("revoked.pem"), Read("clients", "shop", "revoked.pem"));
        Assert.False(File.Exists(At("clients", "shop", "tokens")));
    }

    [Fact]
    public void A_server_certificate_is_within_Apple_s_limit_or_warned_of()
    {
        Assert.Empty(WarningsOf("issue", "node", "n1", "--host", "a", "--days", "825"));
        var certificate = Certificate("nodes", "n1");
        Assert.True(certificate.NotAfter.ToUniversalTime() - certificate.NotBefore.ToUniversalTime() < TimeSpan.FromDays(825));
        Assert.Contains("over 825 days", WarningsOf("renew", "n1", "--days", "826"), StringComparison.Ordinal);
        Assert.Empty(WarningsOf("issue", "client", "shop", "--days", "826"));
    }

    [Theory]
    [InlineData(20)]
    [InlineData(-20)]
    public void A_CA_that_runs_out_is_named_by_a_renewal_and_can_be_extended(int daysLeft)
    {
        FoundAt(DateTimeOffset.UtcNow.AddDays(daysLeft - 3650), issuer =>
            issuer.Issue(Holder.Create("node", "n1").WithHosts(["a"]), 9999, At("nodes", "n1"), false));
        using var other = RsaAuthority();
        File.AppendAllText(At("nodes", "n1", "authority.pem"), other.ExportCertificatePem());
        var said = daysLeft > 0 ? WarningsOf("renew", "n1") : Refused("renew", "n1");
        Assert.Contains("run 'dynamo credentials ca extend'", said, StringComparison.Ordinal);
        var (old, oldLists) = (Assert.Single(Roots()), Read("revoked.pem"));

        Run("ca", "extend");

        var extended = Assert.Single(Roots());
        Assert.Equal((old.Subject, old.GetPublicKeyString()), (extended.Subject, extended.GetPublicKeyString()));
        Assert.Equal([extended, other], Roots("nodes", "n1"));
        Assert.NotEqual(oldLists, Read("nodes", "n1", "revoked.pem"));
        if (daysLeft > 0) Assert.Null(FaultOfNode());
        Assert.Empty(WarningsOf("renew", "n1"));
        Assert.True(Certificate("nodes", "n1").NotAfter > DateTime.UtcNow.AddDays(364));
        Assert.Null(FaultOfNode());
    }

    [Fact]
    public void A_new_key_keeps_the_subject_and_both_keys_revoke_until_the_former_is_retired()
    {
        Run("issue", "node", "n1", "--host", "a", "--node-path", At("nodes", "n1"));
        Run("issue", "client", "shop");
        var (old, shop) = (Assert.Single(Roots()), Certificate("clients", "shop"));

        Run("ca", "rekey");

        var current = Roots()[0];
        Assert.Equal(old.SubjectName.RawData, current.SubjectName.RawData);
        Assert.NotEqual(old.GetPublicKey(), current.GetPublicKey());
        Assert.Equal([current, old], Roots("clients", "shop"));
        Assert.Null(FaultOfNode());
        Assert.Contains("depend on the former key: n1, shop.", Refused("ca", "retire"), StringComparison.Ordinal);
        Run("revoke", "shop");
        Assert.True(RevocationList.Read(new PrivateFile(At("nodes", "n1", "revoked.pem")).Read(), [current, old]).Contains(shop, old));
        Run("renew", "n1");
        Assert.Contains("has a new key already", Refused("ca", "rekey"), StringComparison.Ordinal);

        Run("ca", "retire");

        Assert.All([Roots(), Roots("nodes", "n1"), Roots("clients", "shop")], roots => Assert.Equal([current], roots));
        Assert.False(File.Exists(At("former.key")));
        Assert.Null(FaultOfNode());
    }

    [Theory]
    [InlineData("former.key")]
    [InlineData("authority.key")]
    [InlineData("authority.pem")]
    [InlineData("nodes/n1/authority.pem")]
    [InlineData("revoked.pem")]
    [InlineData("nodes/n1/revoked.pem")]
    public void An_interrupted_change_of_the_key_loses_no_key_stops_no_node_and_can_be_repeated(string file)
    {
        Run("issue", "node", "n1", "--host", "a", "--node-path", At("nodes", "n1"));
        var key = Read("authority.key");
        var obstacle = Directory.CreateDirectory(At($"{file}.partial"));
        Assert.Throws<UnauthorizedAccessException>(() => Run("ca", "rekey"));
        obstacle.Delete();
        Run("token", "add", "admin", "ops");
        Assert.Null(FaultOfNode());
        if (file == "authority.pem")
        {
            var advice = $"move {At("authority.key")} to a safe place, copy {At("former.key")} to that name";
            Assert.Contains(advice, Refused("ca", "rekey"), StringComparison.Ordinal);
            File.Move(At("authority.key"), At("kept.key"));
            File.Copy(At("former.key"), At("authority.key"));
        }
        Assert.Contains("Only then renew every name", Run("ca", "rekey"), StringComparison.Ordinal);
        Assert.Equal(2, ListCount("nodes", "n1"));
        Assert.Equal(key, Read("former.key"));
        Assert.Equal(Roots(), Roots("nodes", "n1"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Former_roots_and_their_lists_are_retired_without_their_keys(int rekeys)
    {
        Run("issue", "node", "n1", "--host", "a", "--node-path", At("nodes", "n1"));
        Run("issue", "client", "shop");
        Run("ca", "rekey");
        File.Delete(At("former.key"));
        if (rekeys == 2) Run("ca", "rekey");
        var current = Roots()[0];
        Assert.Contains("depend on the former key: n1, shop.", Refused("ca", "retire"), StringComparison.Ordinal);
        var revocation = Assert.Throws<FailedException>(() => Run("revoke", "shop"));
        Assert.Contains("until 'dynamo credentials ca retire'", revocation.Message, StringComparison.Ordinal);
        Run("renew", "n1");
        Assert.Null(FaultOfNode());

        Run("ca", "retire");

        Assert.All([Roots(), Roots("nodes", "n1"), Roots("clients", "shop")], roots => Assert.Equal([current], roots));
        Assert.Equal([1, 1, 1], [ListCount(), ListCount("nodes", "n1"), ListCount("clients", "shop")]);
        Assert.Null(FaultOfNode());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_adopted_root_stays_first_if_a_key_identifier_tells_it_from_the_new_one(bool hasIdentifier)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=corp", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        if (hasIdentifier) request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using var old = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(900));
        File.Delete(At("revoked.pem"));
        File.WriteAllText(At("authority.pem"), old.ExportCertificatePem());
        File.WriteAllText(At("authority.key"), key.ExportPkcs8PrivateKeyPem());
        Run("issue", "node", "n1", "--host", "a", "--node-path", At("nodes", "n1"));

        Assert.Equal(hasIdentifier, WarningsOf("ca", "rekey").Length == 0);

        Run("ca", "extend");
        Assert.Equal(old, Roots()[hasIdentifier ? 0 : 1]);
        Assert.Equal(Roots(), Roots("nodes", "n1"));
        Run("renew", "n1");
        Run("ca", "retire");
        Assert.NotEqual(old.GetPublicKey(), Assert.Single(Roots("nodes", "n1")).GetPublicKey());
        Assert.Null(FaultOfNode());
    }

    [Theory]
    [InlineData("token add client reports")]
    [InlineData("token rotate ops")]
    [InlineData("token remove ops")]
    [InlineData("issue client other")]
    [InlineData("issue node n1 --host a")]
    public void A_client_s_unwritable_folder_stops_no_command_for_another_name(string line)
    {
        Run("issue", "client", "shop");
        Run("token", "add", "admin", "ops");
        File.Delete(At("clients", "shop", "revoked.pem"));
        Directory.CreateDirectory(At("clients", "shop", "revoked.pem.partial"));
        Assert.NotEmpty(Run(line.Split(' ')));
    }

    [Fact]
    public void A_token_command_that_fails_on_a_node_s_lists_stores_no_token()
    {
        Run("issue", "node", "n1", "--host", "a");
        File.Delete(At("nodes", "n1", "revoked.pem"));
        Directory.CreateDirectory(At("nodes", "n1", "revoked.pem.partial"));
        var before = Files();
        Assert.Throws<UnauthorizedAccessException>(() => Run("token", "add", "admin", "ops"));
        Assert.Equal(before, Files());
    }

    [Fact]
    public void No_token_is_retired_in_favour_of_an_expired_one()
    {
        Run("token", "add", "admin", "ops");
        File.AppendAllText(At("tokens"), $"admin 2020-01-01 ops {new string('0', 64)}\n");
        Assert.Contains("the newest token of ops has expired", Refused("token", "retire", "ops"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("link-authorities")]
    [InlineData("client-authorities")]
    public void Another_site_s_CA_without_its_root_is_no_fault_of_the_node(string setting)
    {
        Run("issue", "node", "n1", "--host", "a", "--node-path", At("nodes", "n1"));
        using var other = RsaAuthority();
        File.WriteAllText(At("peers"), Signed(other, "issuing", [1]).ExportCertificatePem());
        File.AppendAllText(At("nodes", "n1", "security.conf"), $$"""
            akka.remote.dot-netty.tcp.ssl {
              use-roles = on
              roles { node = ["*"], link = ["*"], client = ["*"] }
              {{setting}} = {{JsonSerializer.Serialize(At("peers"))}}
            }
            """);
        Assert.Null(FaultOfNode());
    }

    [Theory]
    [InlineData("e7b86950")]
    [InlineData("a6fdea25")]
    [InlineData("51d395b8")]
    public void The_folder_of_a_former_release_is_listed_renewed_and_revoked_from(string release)
    {
        Directory.Delete(_folder.Path, recursive: true);
        Versions.Unpack($"{release}/credentials.tar.gz", At("authority.pem"));
        var (shop, gone) = (Certificate("clients", "shop"), Certificate("clients", "gone"));
        // On the day after the folder was made, whatever the date is now.
        var then = new DateTimeOffset(shop.NotBefore).AddDays(1);
        using (var folder = new CredentialFolder(_folder.Path))
        {
            Assert.Equal(
                ["CA current", "client revoked", "node current", "admin current", "client renewed", "client current"],
                new Issuer(folder, then).List().Select(row => $"{row.Role} {row.State}"));
            new Issuer(folder, then).Renew("n1", [], 365, nodePath: null);
        }
        Assert.True(Certificate("nodes", "n1").MatchesHostname("n1.example.org"));
        Assert.Equal(7, Run("list").Count(c => c == '\n'));
        using (var folder = new CredentialFolder(_folder.Path)) new Issuer(folder, then).Renew("ops", [], 365, nodePath: null);
        Assert.Equal(Read("revoked.pem"), Read("clients", "ops", "revoked.pem"));
        Assert.StartsWith("Revoked 2 certificates", Run("revoke", "shop"), StringComparison.Ordinal);
        Assert.Equal([true, true, false], new[] { gone, shop, Certificate("nodes", "n1") }.Select(IsRevoked));
        Assert.Equal(Read("revoked.pem"), Read("clients", "ops", "revoked.pem"));
        Assert.Equal("admin   never       ops\nclient  2999-12-31  reports\n", Run("token", "list"));
    }

    private void FoundAt(DateTimeOffset time, Action<Issuer> then)
    {
        foreach (var file in Directory.GetFiles(_folder.Path)) File.Delete(file);
        using var folder = new CredentialFolder(_folder.Path);
        then(Issuer.Create(folder, secret: null, time));
    }

    private string WarningsOf(params string[] words)
    {
        using var errors = new StringWriter();
        RunIn(_folder.Path, errors, words);
        return errors.ToString();
    }

    private X509Certificate2[] Roots(params string[] holder) =>
        Pem.CertificatesIn(new PrivateFile(At([.. holder, "authority.pem"])).Read());

    private int ListCount(params string[] holder) =>
        Pem.BlocksIn(new PrivateFile(At([.. holder, "revoked.pem"])).Read(), RevocationList.Label).Count;

    private string? FaultOfNode() =>
        NodeCertificate.FaultOf(SocketTransport.ReadFiles(ConfigOf(At("nodes", "n1")).GetConfig("akka.remote.dot-netty.tcp"))!);
}
