using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Configuration;
using Dynamo.Client;
using Dynamo.Protocol;
using static Dynamo.Cluster.Tests.SecurityPage;

namespace Dynamo.Cluster.Tests;

/// <summary>docs/operate/certificates.md: its certificates and its configuration, and what each role may do then.</summary>
[Collection(Crowd.Nodes)]
public sealed class CertificateTests : IDisposable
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
        await PasteAsync(Block("credentials init"));
        var tls = SettingsIn("credentials");
        await _node.StartAsync(tls);

        var refused = await AsAsync("credentials/clients/shop", "put cart apple");
        var grant = refused.Errors[refused.Errors.IndexOf("admin grant", StringComparison.Ordinal)..].Trim();
        Assert.Equal(0, (await AsAsync("credentials/clients/ops", grant.Replace(" read ", " write ", StringComparison.Ordinal))).Status);
        Assert.Equal(0, (await AsAsync("credentials/clients/shop", "put cart apple")).Status);
        Assert.Equal("apple\n", (await AsAsync("credentials/clients/shop", "get cart")).Output);
        Assert.Equal(new Outcome(2, "", "dynamo: this certificate has the role client, but admin or node is required\n"), await AsAsync("credentials/clients/shop", "admin bucket shop --r 1"));
        Assert.IsType<AdminRefused>(await WrappedAsync(ClearChanges.Instance, tls.Replace("nodes/n1/node.p12", "clients/shop/client.p12", StringComparison.Ordinal)));

        Assert.Equal(0, (await AsAsync("credentials/clients/ops", "admin bucket shop --r 1")).Status);
        await _node.AwaitLineAsync("ops at 127.0.0.1: bucket shop (r=1): done");
        Assert.DoesNotContain(": clear: ", (await _node.KilledAsync()).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_of_another_CA_fails_the_check_and_a_start_warns_of_it()
    {
        await PasteAsync($"""
            {Block("credentials init")}
            dynamo credentials init --folder staging
            dynamo credentials issue node n1 --host n1.example.org --folder staging
            cp staging/nodes/n1/node.p12 credentials/nodes/n1
            """);
        const string fault = "ssl.certificate will be refused by other nodes: no trusted authority has signed it";
        await _node.StartAsync(SettingsIn("credentials"));
        await _node.AwaitLineAsync(fault);
        var check = await _dynamo.PasteAsync($"'{Programs.Host}' --check --config '{_node.At("node.conf")}'");
        Assert.Equal((2, ""), (check.Status, check.Output));
        Assert.Contains(fault, check.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_CA_that_OpenSSL_made_is_adopted_with_its_revocations()
    {
        await PasteAsync("""
            new="openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
            $new -x509 -days 9 -subj /O=dynamo/CN=authority -addext keyUsage=critical,keyCertSign,cRLSign \
              -keyout authority.key -out authority.pem
            for name in old shop; do
              $new -subj /O=dynamo/OU=client/CN=$name -keyout $name.key -out $name.csr
              openssl x509 -req -in $name.csr -CA authority.pem -CAkey authority.key -CAcreateserial -out $name.pem
            done
            printf '[ca]\ndefault_ca=ca\ndatabase=index.txt\ndefault_md=sha256\n' > ca.cnf && touch index.txt
            openssl ca -config ca.cnf -cert authority.pem -keyfile authority.key -revoke old.pem
            openssl ca -config ca.cnf -cert authority.pem -keyfile authority.key -gencrl -crldays 9 -out revoked.pem
            rm index.txt && touch tokens
            dynamo credentials issue node n1 --host n1.example.org --folder .
            dynamo credentials renew shop --folder .
            dynamo credentials revoke shop --folder .
            verify="openssl verify -CAfile authority.pem -CRLfile nodes/n1/revoked.pem -crl_check"
            $verify -x509_strict nodes/n1/certificate.pem
            for step in "ca extend" "ca rekey"; do
              dynamo credentials $step --folder .
              $verify -x509_strict nodes/n1/certificate.pem
              for file in old.pem shop.pem clients/shop/certificate.pem; do $verify $file 2>&1 | grep 'certificate revoked'; done
            done
            dynamo credentials renew n1 --folder .
            $verify -x509_strict nodes/n1/certificate.pem
            """);
    }

    [Fact]
    public async Task The_certificates_pass_strict_verification_and_a_node_warns_before_one_in_PEM_expires()
    {
        await PasteAsync($"""
            {Block("credentials init")}
            {Block("credentials renew").TrimEnd()} --days 2 --host 127.0.0.1
            {Block("credentials revoke")}
            {Block("token add")}
            cd credentials
            verify="openssl verify -x509_strict -CAfile authority.pem -CRLfile revoked.pem -crl_check"
            $verify -purpose sslserver nodes/n1/certificate.pem
            $verify -purpose sslclient nodes/n1/certificate.pem clients/ops/certificate.pem
            cp nodes/n1/certificate.pem ../tls.crt
            cp authority.pem ../ca.crt
            dynamo credentials token add admin scraper --folder . > ../token
            cp tokens ..
            openssl pkcs12 -in nodes/n1/node.p12 -passin pass: -nocerts -nodes -out ../tls.key
            """);

        var port = Cli.FreePorts(1);
        await _node.StartAsync($$"""
            dynamo.http { enabled = on, port = {{port}} }
            {{Block("tls.crt").Replace("/etc/dynamo/tls", _dynamo.Folder.Replace('\\', '/'), StringComparison.Ordinal)}}
            """);
        Assert.Equal(0, (await AsAsync("credentials/clients/ops", "put cart apple")).Status);
        await _node.AwaitLineAsync("Replace the file at dynamo.http.certificate.path");
        using var authority = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(_dynamo.Folder, "ca.crt"));
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { authority },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        using var http = new HttpClient(handler);
        http.DefaultRequestHeaders.Authorization = new("Bearer", (await PasteAsync("cat token")).Trim());
        var metrics = await http.GetStringAsync(new Uri($"https://127.0.0.1:{port}/metrics"));
        Assert.Matches(@"\ndynamo_http_certificate_left_seconds\S* 17\d{4}\b", metrics);
    }

    [Fact]
    public async Task Two_sites_with_their_own_authorities_replicate_and_refuse_each_others_users()
    {
        await PasteAsync($"""
            {Block("credentials init")}
            mv credentials east
            {Block("credentials init").Replace("init", "init --secret-file east/cluster-secret", StringComparison.Ordinal)}
            mv credentials west
            cp east/authority.pem west/nodes/n1/peers.pem; cp west/authority.pem east/nodes/n1/peers.pem
            cp -r west/nodes/n1 west/clients/n1
            for holder in west/clients/*; do cp east/authority.pem $holder; done
            """);
        using var west = new HostProcess();
        await Task.WhenAll(_node.StartAsync(ConfigOf("east")), west.StartAsync(ConfigOf("west")));

        Assert.Equal(0, (await AsAsync("east/clients/ops", "admin grants --default allow")).Status);
        var linked = await AsAsync("east/clients/ops", $"admin link {west.Address}");
        Assert.Equal(0, linked.Status);
        Assert.Contains("is allow in east, and deny in west", linked.Errors, StringComparison.Ordinal);
        Assert.Equal(0, (await AsAsync("east/clients/shop", "put cart apple --wait-for all")).Status);
        var refused = await Task.WhenAll(
            AsAsync("west/clients/ops", "admin status --timeout 2s"), AsAsync("west/clients/shop", "get cart --timeout 2s"),
            AsAsync("west/clients/n1", "get cart --timeout 2s"));
        Assert.All(refused, outcome => Assert.Equal((true, ""), (outcome.Status > 1, outcome.Output)));
        await _node.AwaitLineAsync("its authority is trusted only for the role link");

        string ConfigOf(string site) => $"""
            dynamo.cluster.name = {site}
            {SettingsIn(site)}
            {Block("link-authorities").Replace("/etc/dynamo/tls", NodeFolderIn(site), StringComparison.Ordinal)}
            """;
    }

    private Task<string> PasteAsync(string lines) => SecurityPage.PasteAsync(_dynamo, lines);

    private string NodeFolderIn(string credentials) => $"{_dynamo.Folder.Replace('\\', '/')}/{credentials}/nodes/n1";

    private string SettingsIn(string credentials) => File.ReadAllText($"{NodeFolderIn(credentials)}/security.conf")
        .Replace("/etc/dynamo/tls", NodeFolderIn(credentials), StringComparison.Ordinal);

    /// <summary>By a name of the host that is not the node's own.</summary>
    private Task<Outcome> AsAsync(string holder, string command) => _dynamo.PasteAsync($"""
        export DYNAMO_TLS_CERTIFICATE=$(echo {holder}/*.p12) DYNAMO_TLS_AUTHORITIES={holder}/authority.pem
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
}
