using Dynamo.Core.Access;

namespace Dynamo.Hosting.Tests;

public sealed class NodeConfigTests : IDisposable
{
    private readonly Folder _folder = new();

    public void Dispose() => _folder.Dispose();

    private const string Mutual = "enable-ssl = on, ssl.authorities = ca.pem";
    private const string Stock = "transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"";

    [Theory]
    [InlineData("", false)]
    [InlineData(Mutual, true)]
    [InlineData($"{Mutual}, ssl.require-mutual-authentication = off", false)]
    [InlineData($"{Mutual}, ssl.suppress-validation = on", false)]
    [InlineData($"enable-ssl = on, ssl.use-roles = off, {Stock}", false)]
    public void Every_node_is_refused_or_closed_or_opted_out_or_plain_loopback(string tls, bool isMutual)
    {
        string[] hosts = ["127.0.0.1", "localhost", "10.0.0.1", "0.0.0.0"];
        bool[] flags = [false, true];
        foreach (var (port, http, hasTokens, isTrusted) in
            from port in hosts.Append("a.example")
            from http in hosts
            from hasTokens in flags
            from isTrusted in flags
            select (port, http, hasTokens, isTrusted))
        {
            var text = $$"""
                dynamo { node.name = n1, network.trusted = {{(isTrusted ? "on" : "off")}} }
                dynamo.http { hostname = "{{http}}", tokens = "{{(hasTokens ? "tokens" : "")}}" }
                akka.remote.dot-netty.tcp { hostname = "{{port}}", public-hostname = a.example, {{tls}} }
                """;
            var isReachable = (!isMutual && !hosts[..2].Contains(port)) || (!hasTokens && !hosts[..2].Contains(http));
            if (isReachable && !isTrusted)
            {
                var refusal = Assert.Throws<BadConfigException>(() => NodeConfig.Parse(text));
                Assert.Contains("dynamo.network.trusted = on", refusal.Message, StringComparison.Ordinal);
                continue;
            }
            var expected = hasTokens ? HttpAudience.TokenHolders : isMutual && !isTrusted ? HttpAudience.Nobody : HttpAudience.Anyone;
            Assert.Equal((text, expected), (text, NodeConfig.Parse(text).Exposure.Http));
        }
    }

    [Theory]
    [InlineData("dynamo.node.weight = 0", "dynamo.node.weight = '0': expected a whole number from 1 to 1000")]
    [InlineData("dynamo.node.wieght = 2", "dynamo.node.wieght is not a setting: did you mean 'weight'?")]
    [InlineData("dynamo.storage.engine = tape", "dynamo.storage.engine = 'tape': expected rocksdb or sqlite or memory")]
    [InlineData("akka.remote.dot-netty.tcp.port = 70000", "akka.remote.dot-netty.tcp.port = '70000': expected a whole number from 0 to 65535")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = NaN", "akka.remote.dot-netty.tcp.maximum-frame-size = 'NaN': expected a size from 0 to 2147483647 bytes")]
    [InlineData("akka.remote.dot-netty.tcp.public-port = 70000", "akka.remote.dot-netty.tcp.public-port = '70000': expected a whole number from 0 to 65535")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = \"0.0.0.0\"", "hostname = '0.0.0.0' is a wildcard address, which other nodes cannot connect to: set akka.remote.dot-netty.tcp.public-hostname")]
    [InlineData("akka.remote.dot-netty.tcp.hostname = \"\"", "hostname = '' is a wildcard address")]
    [InlineData("dynamo.cluster.seeds = [\"10.0.0.1:7100\"]", "hostname = '127.0.0.1' is a loopback address, but the seed 10.0.0.1:7100 is remote")]
    [InlineData("dynamo.cluster.seeds = [\"a:1\", zzz]", "dynamo.cluster.seeds = ['a:1', 'zzz']: expected host:port (got 'zzz')")]
    [InlineData("akka.remote.dot-netty.tcp.enable-ssl = on", "akka.remote.dot-netty.tcp.ssl.authorities is not set")]
    [InlineData("akka.remote.enabled-transports = [akka.remote.dot-netty.tcp, other], other.hostname = a", "open to other machines")]
    [InlineData("dynamo.network.http-hosts = [\"a.example:80\"]", "expected host names, without a scheme, a port or a wildcard")]
    [InlineData("dynamo.node { weight = 1 },, a = 1", "1:28: unexpected ','")]
    public void An_error_is_reported_after_the_files_name(string text, string said)
    {
        var file = _folder.Write("node.conf", text + "\ndynamo.node.name = n1");
        var message = Assert.Throws<BadConfigException>(() => NodeConfig.Load(file)).Message;
        Assert.StartsWith($"{file}:", message, StringComparison.Ordinal);
        Assert.Contains(said, message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_missing_file_is_named()
    {
        var file = _folder.At("none.conf");
        Assert.Equal($"{file}: cannot be read: there is no such file", Assert.Throws<BadConfigException>(() => NodeConfig.Load(file)).Message);
    }

    [Theory]
    [InlineData("hostname = \"0.0.0.0\", port = 7, public-hostname = shop.example", "shop.example:7")]
    [InlineData("hostname = \"0.0.0.0\", port = 7, public-hostname = shop.example, public-port = 17", "shop.example:17")]
    [InlineData("hostname = \"10.0.0.1\", port = 7, public-port = 17", "10.0.0.1:17")]
    public void A_node_is_known_by_its_public_host_and_port(string tcp, string contact) =>
        Assert.Equal(contact, NodeConfig.Parse($"dynamo {{ node.name = n7, network.trusted = on }}\nakka.remote.dot-netty.tcp {{ {tcp} }}").Contact);

    [Fact]
    public void A_nodes_file_overrides_the_reference()
    {
        var config = NodeConfig.Parse("dynamo.node.name = n7\nakka.remote.dot-netty.tcp { hostname = \"127.0.0.1\", port = 7 }");
        Assert.Equal("n7", config.Settings.Node.Id.Name);
        Assert.Equal("127.0.0.1:7", config.Contact);
        Assert.Equal("Dynamo.Remoting.DirectRefProvider, Dynamo.Remoting", config.Akka.GetString("akka.actor.provider", null));
    }
}
