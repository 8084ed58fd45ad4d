namespace Dynamo.Hosting.Tests;

public sealed class StockConfigTests
{
    [Theory]
    [InlineData("require-mutual-authentication = on", "use-roles")]
    [InlineData("use-roles = off, authorities = ca.pem", "authorities")]
    [InlineData("use-roles = off, revoked = crl.pem", "revoked")]
    [InlineData("use-roles = off, certificate.key = tls.key", "certificate.key")]
    public void A_guard_that_DotNetty_would_ignore_is_refused(string ssl, string setting) => Assert.Contains(
        $"DotNetty ignores akka.remote.dot-netty.tcp.ssl.{setting}",
        Assert.Throws<BadConfigException>(() => Parse(ssl)).Message, StringComparison.Ordinal);

    [Fact]
    public void Tls_without_such_guards_is_accepted() =>
        Assert.Equal("remote", Parse("use-roles = off").Akka.GetString("akka.actor.provider"));

    private static NodeConfig Parse(string ssl) => NodeConfig.Parse($$"""
        include "stock-akka.conf"
        dynamo { node.name = n1, storage.engine = memory }
        akka.remote.dot-netty.tcp { enable-ssl = on, ssl { {{ssl}} } }
        """);
}
