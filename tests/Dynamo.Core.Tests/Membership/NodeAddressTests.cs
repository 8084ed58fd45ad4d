using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Membership;

public sealed class NodeAddressTests
{
    [Theory]
    [InlineData("node_1.example:7100", "node_1.example", 7100)]
    [InlineData("[::1]:65535", "::1", 65535)]
    [InlineData("[2001:DB8:0:0::1]:1", "2001:db8::1", 1)]
    [InlineData("[::ffff:10.0.0.1]:1", "10.0.0.1", 1)]
    [InlineData("::1:1", "::1", 1)]
    public void An_address_is_a_host_and_a_port(string text, string host, int port) => Assert.Equal(new NodeAddress(host, port), NodeAddress.Parse(text));

    [Theory]
    [InlineData("")]
    [InlineData("n1")]
    [InlineData(":7100")]
    [InlineData("n1:")]
    [InlineData("n1:0")]
    [InlineData("n1:-1")]
    [InlineData("n1:65536")]
    [InlineData("n1:99999999999")]
    [InlineData("[::1:7100")]
    [InlineData("[]:7100")]
    [InlineData("http://n1:7100")]
    [InlineData("dynamo@n1:7100")]
    [InlineData("n 1:7100")]
    public void What_is_no_address_is_refused(string text) =>
        Assert.Contains($"'{text}' is not an address", Assert.Throws<FormatException>(() => NodeAddress.Parse(text)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_name_longer_than_any_host_has_is_refused_in_a_short_line() =>
        Assert.InRange(Assert.Throws<FormatException>(() => NodeAddress.Parse(new string('x', 100_000) + ":1")).Message.Length, 1, 400);
}
