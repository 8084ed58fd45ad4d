using System.Net;

namespace Dynamo.Hosting.Tests;

public sealed class BindWarningsTests
{
    [Theory]
    [InlineData("127.0.1.1")]
    [InlineData("::1")]
    public void A_name_that_resolves_to_loopback_is_named_with_the_cure(string address)
    {
        var warning = BindWarnings.OfName("n1.example.org", IPAddress.Parse(address));

        Assert.Contains($"'n1.example.org' resolves to the loopback address {address}", warning, StringComparison.Ordinal);
        Assert.Contains("public-hostname = \"n1.example.org\"", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void An_external_or_unknown_address_is_no_reason_to_warn()
    {
        Assert.Null(BindWarnings.OfName("n1.example.org", IPAddress.Parse("192.0.2.1")));
        Assert.Null(BindWarnings.OfName("n1.example.org", address: null));
    }

    [Theory]
    [InlineData("localhost")]
    [InlineData("127.0.0.1")]
    public async Task Loopback_that_was_asked_for_is_no_reason_to_warn(string host)
    {
        var config = NodeConfig.Parse($"dynamo.node.name = n1\n{NodeConfig.HostKey} = \"{host}\"");

        Assert.Null(await BindWarnings.OfLoopbackNameAsync(config.Akka));
    }
}
