using System.CommandLine;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Configuration;
using Dynamo.Actors.Settings;
using Dynamo.Cli.Security;
using Dynamo.Cli.Shared;
using Dynamo.Cli.Shell;
using Dynamo.Remoting;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

public sealed partial class CredentialsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public CredentialsTests() => Run("init");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_node_s_folder_turns_on_TLS_HTTPS_tokens_revocation_and_the_secret()
    {
        Run("issue", "node", "n1", "--host", "n1.example.org,10.0.0.1", "--host", "*.svc", "--node-path", At("nodes", "n1"));
        var config = ConfigOf(At("nodes", "n1"));
        var transport = config.GetConfig("akka.remote.dot-netty.tcp");
        SocketTransport.CheckFiles(transport);
        Assert.True(transport.GetBoolean("enable-ssl"));
        var settings = DynamoSettings.From(config);
        Assert.Equal(Read("cluster-secret"), Encoding.UTF8.GetString([.. settings.Cluster.Secret]));
        string[] files = [settings.Http.Tokens, settings.Http.Certificate, transport.GetString("ssl.revoked")];
        Assert.All(files, file => Assert.True(File.Exists(file), file));
        Assert.All(["n1.example.org", "10.0.0.1", "a.svc"], host => Assert.True(Certificate("nodes", "n1").MatchesHostname(host)));
    }

    [Theory]
    [InlineData("../../x", "%2E.%2F..%2Fx")]
    [InlineData("a,OU=admin", "a%2COU%3Dadmin")]
    [InlineData("\"${HOME}\\'", "%22%24%7BHOME%7D%5C%27")]
    [InlineData("NUL.txt", "%4EUL.txt")]
    [InlineData("Zoë 東.", "Zoë%20東%2E")]
    [InlineData("%2E", "%252E")]
    public void A_name_stays_text_in_the_subject_and_the_folder(string name, string folder)
    {
        Run("issue", "client", name);
        Run("renew", name);
        var holder = Holder.Of(Certificate("clients", folder));
        Assert.Equal((name, "client"), (holder.Name, holder.Role));
        Assert.StartsWith("Revoked 2 certificates", Run("revoke", name), StringComparison.Ordinal);
    }

    [Fact]
    public void A_given_secret_and_a_path_stay_text_in_the_settings()
    {
        const string text = "no secret: \"${HOME}\\n # é😀";
        using var west = new TempFolder();
        File.WriteAllText(west.At("given"), $"{text}\r\n", Encoding.Unicode);
        RunIn(west.Path, "init", "--secret-file", west.At("given"));
        RunIn(west.Path, "issue", "node@west", "n1", "--host", "a", "--node-path", text);
        var settings = DynamoSettings.From(ConfigOf(west.At("nodes", "n1")));
        Assert.Equal(text, Encoding.UTF8.GetString([.. settings.Cluster.Secret]));
        Assert.Equal($"{text}/tokens", settings.Http.Tokens);
        RunIn(west.Path, "issue", "node@west", "n1", "--host", "a", "--force");
        Assert.Equal($"{text}/tokens", DynamoSettings.From(ConfigOf(west.At("nodes", "n1"))).Http.Tokens);
        Assert.NotEqual(CommonName(At("authority.pem")), CommonName(west.At("authority.pem")));
    }

    [Theory]
    [InlineData(false, @"export DYNAMO_TLS_CERTIFICATE='it'\''s $HOME'")]
    [InlineData(true, "$env:DYNAMO_TLS_CERTIFICATE = 'it''s $HOME'")]
    public void A_path_stays_text_in_a_client_s_variables(bool isPowerShell, string line) =>
        Assert.Contains(line, CredentialText.ClientSettings("it's $HOME", "ca", "crl", isPowerShell), StringComparison.Ordinal);

    [Fact]
    public void A_renewal_keeps_the_subject_the_hosts_and_edited_settings()
    {
        Run("issue", "node@east", "n1", "--host", "n1.example.org");
        File.WriteAllText(At("nodes", "n1", "security.conf"), "# edited");
        var old = Certificate("nodes", "n1");
        Run("renew", "n1", "--days", "99999");
        var renewed = Certificate("nodes", "n1");
        Assert.Equal(old.SubjectName.RawData, renewed.SubjectName.RawData);
        Assert.NotEqual(old.GetPublicKey(), renewed.GetPublicKey());
        Assert.True(renewed.MatchesHostname("n1.example.org"));
        Assert.Equal(X509Certificate2.CreateFromPem(Read("authority.pem")).NotAfter, renewed.NotAfter);
        Assert.Equal("# edited", Read("nodes", "n1", "security.conf"));
    }

    [Fact]
    public void A_revocation_covers_every_certificate_of_the_name_and_reaches_the_nodes_folders()
    {
        Run("issue", "node", "n1", "--host", "a");
        Run("issue", "client", "shop");
        var first = Certificate("clients", "shop");
        Run("renew", "shop");
        var second = Certificate("clients", "shop");
        Run("revoke", "shop");
        Assert.Contains("shop is revoked", Refused("renew", "shop"), StringComparison.Ordinal);
        Run("issue", "client", "shop", "--force");
        X509Certificate2[] all = [first, second, Certificate("clients", "shop"), Certificate("nodes", "n1")];
        Assert.Equal([true, true, false, false], all.Select(IsRevoked));
        Assert.Equal(Read("revoked.pem"), Read("nodes", "n1", "revoked.pem"));
    }

    [Fact]
    public void An_adopted_CA_keeps_its_revocations_its_tokens_and_the_lists_of_others_and_sets_no_secret()
    {
        Directory.Delete(_folder.Path, recursive: true);
        Directory.CreateDirectory(_folder.Path);
        using var own = RsaAuthority();
        using var namesake = RsaAuthority();
        X509Certificate2[] earlier = [Signed(own, "listed", [1]), Signed(own, "indexed", [0xF0]), Signed(own, "shop", [3])];
        File.WriteAllText(At("authority.pem"), own.ExportCertificatePem());
        File.WriteAllText(At("authority.key"), own.GetRSAPrivateKey()!.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(At("shop.pem"), earlier[2].ExportCertificatePem());
        File.WriteAllText(At("theirs.pem"), Signed(namesake, "shop", [4]).ExportCertificatePem());
        File.WriteAllText(At("index.txt"), "R\t280101000000Z\t270101000000Z\tF0\tunknown\t/CN=indexed\n");
        var foreign = ListOf(namesake, serial: 9);
        File.WriteAllText(At("revoked.pem"), foreign + ListOf(own, serial: 1));
        var tokens = $"admin never old {new string('0', 64)}\n";
        Assert.Contains("tokens is missing: copy it from a node", Refused("renew", "shop"), StringComparison.Ordinal);
        Assert.Contains("tokens is missing", Refused("token", "add", "admin", "ops"), StringComparison.Ordinal);
        File.WriteAllText(At("tokens"), tokens);

        Run("issue", "node", "n1", "--host", "a", "--node-path", At("nodes", "n1"));
        Assert.Equal([true, true, false], earlier.Select(IsRevoked));
        Run("renew", "shop");
        Assert.Equal(earlier[2].SubjectName.RawData, Certificate("clients", "shop").SubjectName.RawData);
        Assert.StartsWith("Revoked 2 certificates", Run("revoke", "shop"), StringComparison.Ordinal);

        Assert.All(earlier, certificate => Assert.True(IsRevoked(certificate)));
        Assert.EndsWith(foreign, Read("nodes", "n1", "revoked.pem"), StringComparison.Ordinal);
        Assert.Equal(tokens, Read("nodes", "n1", "tokens"));
        Assert.False(ConfigOf(At("nodes", "n1")).HasPath("dynamo.cluster.secret"));
    }

    [Fact]
    public void A_token_is_printed_once_and_only_its_hash_is_kept()
    {
        Run("issue", "node", "n1", "--host", "a");
        var kept = $"# by hand\nadmin 2020-01-01 old {new string('0', 64)} # night shift";
        File.WriteAllText(At("tokens"), kept);
        var token = Run("token", "add", "client", "shop", "--expires", "2999-12-31").TrimEnd();
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));
        Assert.Equal($"{kept}\nclient 2999-12-31 shop {hash}\n", Read("nodes", "n1", "tokens"));
        Assert.DoesNotContain(Files().Keys, file => File.ReadAllText(file).Contains(token, StringComparison.Ordinal));

        Run("token", "add", "client", "shop", "--force");
        Assert.Equal("admin   2020-01-01  old\nclient  never       shop\n", Run("token", "list"));
        Run("token", "remove", "shop");
        Assert.Equal($"{kept}\n", Read("nodes", "n1", "tokens"));
    }

    [Theory]
    [InlineData("init", "authority.pem exists")]
    [InlineData("init --secret-file missing", "there is no file 'missing'")]
    [InlineData("issue admin shop", "the name shop is in use: renew it")]
    [InlineData("issue client Shop --force", "the name shop is in use, and some systems")]
    [InlineData("issue shop client", "'shop' is not a role")]
    [InlineData("issue client ''", "a name must have 1 to 64 bytes")]
    [InlineData("issue client 'a\nb'", "no control characters")]
    [InlineData("issue node n1", "the node n1 needs --host")]
    [InlineData("issue node n1 --host a:8100", "--host 'a:8100' is not a host name")]
    [InlineData("issue node n1 --host 10.0.0.010", "'10.0.0.010' is ambiguous")]
    [InlineData("issue node n1 --host 10.1", "'10.1' is ambiguous")]
    [InlineData("issue client app --host a", "--host is only for nodes")]
    [InlineData("issue client app --days 0", "--days must be at least 1")]
    [InlineData("renew nobody", "for the name 'nobody'")]
    [InlineData("revoke Shop", "for the name 'Shop'")]
    [InlineData("token add admin ops", "there is a token ops")]
    [InlineData("token add node n1", "'node' is not a role")]
    [InlineData("token add client 'a b'", "no spaces")]
    [InlineData("token add client a --expires 2020-01-01", "is in the past")]
    [InlineData("token add client a --expires 1/2/2999", "neither a date")]
    [InlineData("token rotate nobody", "has no token of that name")]
    [InlineData("token rotate ops --expires 2020-01-01", "is in the past")]
    [InlineData("token retire nobody", "has no token of that name")]
    [InlineData("token retire ops", "ops has only one token")]
    [InlineData("ca retire", "the CA has no former key")]
    [InlineData("token remove nobody", "has no token of that name")]
    public void A_refused_command_names_the_cause_and_changes_nothing(string line, string cause)
    {
        Run("issue", "client", "shop");
        Run("token", "add", "admin", "ops");
        Assert.Contains(cause, Refused(ShellWords.Of(line)), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("revoked.pem", "-----BEGIN X509 CRL-----\nMII", "revoke shop")]
    [InlineData("revoked.pem", "", "revoke shop")]
    [InlineData("revoked.pem", "", "token add client a")]
    [InlineData("tokens", "admin oops", "renew shop")]
    [InlineData("issued.pem", "", "issue client shop --force")]
    [InlineData("index.txt", "R 1 2", "revoke shop")]
    [InlineData("issued.pem", "-----BEGIN CERTIFICATE-----\nMII", "revoke shop")]
    [InlineData("authority.key", "", "renew shop")]
    [InlineData("tokens", "admin ops", "token add client a")]
    public void A_malformed_file_is_named_and_not_overwritten(string file, string content, string line)
    {
        Run("issue", "client", "shop");
        File.WriteAllText(At(file), content);
        Assert.Contains(At(file), Refused(line.Split(' ')), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("revoked.pem")]
    [InlineData("tokens")]
    [InlineData("cluster-secret")]
    [InlineData("issued.pem")]
    public void A_lost_file_is_not_started_anew(string file)
    {
        Run("issue", "node", "n1", "--host", "a");
        File.Delete(At(file));
        Assert.StartsWith($"{At(file)} is missing", Refused("renew", "n1"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_record_is_noticed_after_the_holder_s_folder_was_given_away()
    {
        Run("issue", "client", "shop");
        Directory.Delete(At("clients"), recursive: true);
        File.Delete(At("issued.pem"));
        Assert.Contains("issued.pem is missing", Refused("issue", "client", "shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_older_list_undoes_no_revocation_but_another_CA_s_list_can_be_taken_out()
    {
        Run("issue", "node", "n1", "--host", "a");
        Run("issue", "client", "shop");
        var older = Read("revoked.pem");
        Run("revoke", "shop");
        File.WriteAllText(At("revoked.pem"), older);
        Assert.Contains("lacks a revocation", Refused("token", "add", "client", "t"), StringComparison.Ordinal);

        var mended = older + Read("nodes", "n1", "revoked.pem");
        using var other = RsaAuthority();
        foreach (var lists in (string[])[mended + ListOf(other, serial: 1), mended])
        {
            File.WriteAllText(At("revoked.pem"), lists);
            Run("token", "add", "client", "t", "--force");
            Assert.Equal(lists, Read("nodes", "n1", "revoked.pem"));
        }
    }

    [Theory]
    [InlineData("token remove ops", "tokens")]
    [InlineData("token add client shop", "tokens")]
    [InlineData("revoke n1", "revoked.pem")]
    public void A_command_that_failed_on_a_node_s_folder_can_be_repeated(string line, string file)
    {
        Run("issue", "node", "n1", "--host", "a");
        Run("token", "add", "admin", "ops");
        var before = Read(file);
        var obstacle = Directory.CreateDirectory(At("nodes", "n1", $"{file}.partial"));
        Assert.Throws<UnauthorizedAccessException>(() => Run(line.Split(' ')));
        obstacle.Delete();
        Run(line.Split(' '));
        Assert.NotEqual(before, Read(file));
        Assert.Equal(Read(file), Read("nodes", "n1", file));
    }

    [Theory]
    [InlineData("authority.key")]
    [InlineData("authority.pem")]
    public void An_interrupted_init_names_the_files_to_delete(string file)
    {
        using var site = new TempFolder();
        var obstacle = Directory.CreateDirectory(site.At($"{file}.partial"));
        Assert.Throws<UnauthorizedAccessException>(() => RunIn(site.Path, "init"));
        obstacle.Delete();
        var advice = Assert.Throws<UsageException>(() => RunIn(site.Path, "init")).Message;
        foreach (var path in Directory.GetFiles(site.Path).Where(path => advice.Contains(path, StringComparison.Ordinal)))
            File.Delete(path);
        RunIn(site.Path, "init");
        Assert.StartsWith("Wrote", RunIn(site.Path, "issue", "client", "shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_keeps_its_path_until_its_settings_are_written_with_another()
    {
        Run("issue", "node", "n1", "--host", "a", "--node-path", "/srv/tls");
        string[] lines = ["renew n1", "renew n1 --node-path /srv/tls/", "issue node n1 --host a --force"];
        foreach (var line in lines)
            Assert.Contains("include \"/srv/tls/security.conf\"", Run(line.Split(' ')), StringComparison.Ordinal);
        Assert.Contains("delete it first", Refused("renew", "n1", "--node-path", "/new"), StringComparison.Ordinal);
        File.Delete(At("nodes", "n1", "security.conf"));
        Run("renew", "n1", "--node-path", "/new");
        Assert.Equal("/new/tokens", DynamoSettings.From(ConfigOf(At("nodes", "n1"))).Http.Tokens);
    }

    [Fact]
    public void A_certificate_with_an_unsupported_signature_is_revoked_with_its_name()
    {
        using var site = new TempFolder();
        using var own = RsaAuthority();
        var request = new CertificateRequest(
            new X500DistinguishedName("OU=client, CN=shop"), own.PublicKey, HashAlgorithmName.SHA256, RSASignaturePadding.Pss);
        using var shop = request.Create(own, new(own.NotBefore), new(own.NotAfter), [1]);
        File.WriteAllText(site.At("authority.pem"), own.ExportCertificatePem());
        File.WriteAllText(site.At("authority.key"), own.GetRSAPrivateKey()!.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(site.At("shop.pem"), shop.ExportCertificatePem());
        File.WriteAllText(site.At("tokens"), "");
        Assert.StartsWith("Revoked 1 certificate", RunIn(site.Path, "revoke", "shop"), StringComparison.Ordinal);
    }

    [Fact]
    public void Listing_tokens_writes_nothing()
    {
        Run("token", "add", "admin", "ops");
        File.Delete(At(".lock"));
        Assert.Equal("admin   never       ops\n", Run("token", "list"));
        Assert.False(File.Exists(At(".lock")));
    }

    [Fact]
    public void Two_commands_cannot_use_a_folder_at_once()
    {
        using var first = new CredentialFolder(_folder.Path);
        Assert.Throws<FailedException>(() => Run("token", "add", "admin", "ops"));
    }

    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public void Only_the_owner_can_read_the_files_and_a_reader_never_sees_a_part_of_one()
    {
        Run("issue", "node", "n1", "--host", "a");
        var before = Read("nodes", "n1", "tokens");
        using var opened = File.OpenText(At("nodes", "n1", "tokens"));
        Run("token", "add", "admin", "ops");
        Assert.Equal(before, opened.ReadToEnd());
        Assert.All(Files().Keys, file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
    }

    private static string RunIn(string folder, params string[] words) => RunIn(folder, TextWriter.Null, words);

    private static string RunIn(string folder, TextWriter errors, string[] words)
    {
        var parsed = Invocation.Parse(CommandTree.Create(), ["credentials", .. words, "--folder", folder]);
        Assert.Empty(parsed.Errors);
        using var output = new StringWriter { NewLine = "\n" };
        parsed.Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false, Output = output, Error = errors });
        return output.ToString();
    }

    private static Config ConfigOf(string node) =>
        ConfigurationFactory.ParseString($"dynamo.node.name = n1\n{File.ReadAllText(Path.Combine(node, "security.conf"))}");

    private static string CommonName(string file) => Holder.NameOf(X509Certificate2.CreateFromPem(File.ReadAllText(file)));

    private static X509Certificate2 RsaAuthority()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(9));
    }

    private static X509Certificate2 Signed(X509Certificate2 authority, string name, byte[] serial) =>
        new CertificateRequest(
                new X500DistinguishedName($"OU=client, CN={name}"), authority.PublicKey, HashAlgorithmName.SHA256,
                RSASignaturePadding.Pkcs1)
            .Create(authority, new(authority.NotBefore), new(authority.NotAfter), serial);

    private static string ListOf(X509Certificate2 authority, byte serial)
    {
        var list = new CertificateRevocationListBuilder();
        list.AddEntry([serial]);
        var signed = list.Build(authority, 1, new(authority.NotAfter), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return PemEncoding.WriteString("X509 CRL", signed) + "\n";
    }

    private string Run(params string[] words) => RunIn(_folder.Path, words);

    private string Refused(params string[] words)
    {
        var before = Files();
        var message = Assert.Throws<UsageException>(() => Run(words)).Message;
        Assert.Equal(before, Files());
        return message;
    }

    private Dictionary<string, string> Files() => Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories)
        .Where(file => Path.GetFileName(file) != ".lock").ToDictionary(file => file, File.ReadAllText);

    private string At(params string[] names) => _folder.At(names);

    private string Read(params string[] names) => File.ReadAllText(At(names));

    private X509Certificate2 Certificate(string kind, string name) => X509Certificate2.CreateFromPem(Read(kind, name, "certificate.pem"));

    // The CA's own list is the file's first.
    private bool IsRevoked(X509Certificate2 certificate) =>
        CertificateRevocationListBuilder.LoadPem(Read("revoked.pem"), out _).RemoveEntry(certificate.SerialNumberBytes.Span);
}
