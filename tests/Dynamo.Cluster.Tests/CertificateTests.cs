using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using Dynamo.Client;
using Dynamo.Protocol;

namespace Dynamo.Cluster.Tests;

/// <summary>docs/operate/security.md: its certificates and its configuration, and what each role may do then.</summary>
[Collection(Crowd.Nodes)]
public sealed partial class CertificateTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly Cli _dynamo = new();
    private readonly HostProcess _node = new();

    public void Dispose()
    {
        _node.Dispose();
        _dynamo.Dispose();
    }

    [Fact]
    public async Task A_client_reads_and_writes_and_only_an_administrator_changes_the_cluster()
    {
        var page = await File.ReadAllTextAsync(Page());
        var made = await _dynamo.PasteAsync(Block("sh", page));
        Assert.True(made.Status == 0, made.Errors);
        var tls = Block("", page).Replace("/etc/dynamo", _dynamo.Folder.Replace('\\', '/'), StringComparison.Ordinal);
        // There is no list of revocations yet.
        tls = Revoked().Replace(tls, "");
        await _node.StartAsync(tls);

        Assert.Equal(0, (await AsAsync("shop", "put cart apple")).Status);
        Assert.Equal("apple\n", (await AsAsync("shop", "get cart")).Output);
        Assert.Equal(new Outcome(2, "", "dynamo: this certificate has the role client, but admin or node is required\n"), await AsAsync("shop", "admin bucket shop --r 1"));
        Assert.IsType<AdminRefused>(await WrappedAsync(ClearChanges.Instance, tls.Replace("n1.p12", "shop.p12", StringComparison.Ordinal)));

        Assert.Equal(0, (await AsAsync("ops", "admin bucket shop --r 1")).Status);
        await _node.AwaitLineAsync("ops at 127.0.0.1: bucket shop (r=1): done");
        Assert.DoesNotContain(": clear: ", (await _node.KilledAsync()).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_recipes_pass_strict_verification_and_a_node_warns_before_its_HTTPS_certificate_expires()
    {
        var blocks = Blocks().Matches(await File.ReadAllTextAsync(Page())).Select(block => block.Groups[2].Value).ToArray();
        var made = await _dynamo.PasteAsync($"""
            set -e
            {Recipe("authority.key -out")}
            {Recipe("web.csr").Replace("-days 365", "-days 2", StringComparison.Ordinal)}
            {Recipe("-gencrl")}
            verify="openssl verify -x509_strict -CAfile authority.pem -CRLfile revoked.pem -crl_check"
            $verify -purpose sslserver n1.pem web.pem
            $verify -purpose sslclient n1.pem ops.pem
            """);
        Assert.True(made.Status == 0, made.Errors);

        var port = Cli.FreePorts(1);
        await _node.StartAsync($$"""
            dynamo.http { enabled = on, port = {{port}} }
            dynamo.http.certificate { path = "{{_dynamo.Folder.Replace('\\', '/')}}/web.p12", password = "PASSWORD" }
            """);
        await _node.AwaitLineAsync("Replace the file at dynamo.http.certificate.path");
        using var authority = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(_dynamo.Folder, "authority.pem"));
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        using var http = new HttpClient(handler);
        var metrics = await http.GetStringAsync(new Uri($"https://127.0.0.1:{port}/metrics"));
        Assert.Matches(@"\ndynamo_http_certificate_left_seconds\S* 17\d{4}\b", metrics);

        string Recipe(string text) => blocks.First(block => block.Contains(text, StringComparison.Ordinal))
            .Replace("DNS:n1.example.org", "IP:127.0.0.1", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_sites_with_their_own_authorities_replicate_and_refuse_each_others_users()
    {
        var page = await File.ReadAllTextAsync(Page());
        var made = await _dynamo.PasteAsync($"""
            set -e
            for site in east west; do mkdir $site; cd $site
            {Block("sh", page)}
            cd ..; done
            cp east/authority.pem west/peers.pem; cp west/authority.pem east/peers.pem
            cat east/authority.pem west/authority.pem > authority.pem
            """);
        Assert.True(made.Status == 0, made.Errors);
        using var west = new HostProcess();
        await Task.WhenAll(_node.StartAsync(ConfigOf("east")), west.StartAsync(ConfigOf("west")));

        Assert.Equal(0, (await AsAsync("east/ops", $"admin link {west.Address}")).Status);
        Assert.Equal(0, (await AsAsync("east/shop", "put cart apple --wait-for all")).Status);
        var refused = await Task.WhenAll(
            AsAsync("west/ops", "admin status --timeout 2s"), AsAsync("west/shop", "get cart --timeout 2s"),
            AsAsync("west/n1", "get cart --timeout 2s"));
        Assert.All(refused, outcome => Assert.Equal((true, ""), (outcome.Status > 1, outcome.Output)));
        await _node.AwaitLineAsync("its authority is trusted only for the role link");

        string ConfigOf(string site) => $"""
            dynamo.cluster.name = {site}
            dynamo.cluster.secret = shared
            {Block("", page)}
            {Block("hocon", page)}
            """.Replace("/etc/dynamo", $"{_dynamo.Folder.Replace('\\', '/')}/{site}", StringComparison.Ordinal);
    }

    /// <summary>By a name of the host that is not the node's own.</summary>
    private Task<Outcome> AsAsync(string holder, string command) => _dynamo.PasteAsync($"""
        export DYNAMO_TLS_CERTIFICATE={holder}.p12 DYNAMO_TLS_PASSWORD=PASSWORD DYNAMO_TLS_AUTHORITIES=authority.pem
        "{_dynamo.Program}" {command} --contact {_node.Address.Replace("127.0.0.1", "localhost", StringComparison.Ordinal)}
        """);

    /// <summary>The connection judges an envelope that every client may send: that of a selection, and of ClusterClient.</summary>
    private async Task<object> WrappedAsync(IWireMessage message, string tls)
    {
        using var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($"""
            akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
            akka.remote.dot-netty.tcp.port = 0
            {tls}
            """).WithFallback(DynamoClient.ActorSystemConfig));
        var contact = ActorPath.Parse($"akka.ssl.tcp://dynamo@{_node.Address}/system/receptionist");
        system.ActorSelection($"akka.ssl.tcp://dynamo@{_node.Address}/user/dynamo/gossiper").Tell(message);
        var client = system.ActorOf(ClusterClient.Props(ClusterClientSettings.Create(system).WithInitialContacts([contact])));
        var answer = await client.Ask<object>(new ClusterClient.Send("/user/dynamo/gossiper", message), Limit);
        await system.Terminate();
        return answer;
    }

    private static string Block(string language, string page) => Blocks().Matches(page).First(m => m.Groups[1].Value == language).Groups[2].Value;

    private static string Page([CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "operate", "security.md");

    [GeneratedRegex(@"^```(\w*)\n(.*?)^```$", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Blocks();

    [GeneratedRegex(@"^\s*revoked = .*$", RegexOptions.Multiline)]
    private static partial Regex Revoked();
}
