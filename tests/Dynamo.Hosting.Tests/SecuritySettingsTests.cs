namespace Dynamo.Hosting.Tests;

public sealed class SecuritySettingsTests
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    [Theory]
    [InlineData("Dynamo.http.tokens = t", "Dynamo.http.tokens has no effect here: set dynamo.http.tokens")]
    [InlineData("http.tokens = t", "set dynamo.http.tokens")]
    [InlineData("tokens = t", "set dynamo.http.tokens")]
    [InlineData("dinamo.http.tokens { path = t }", "set dynamo.http.tokens")]
    [InlineData("akka { dynamo.http.tokens = [t] }", "set dynamo.http.tokens")]
    [InlineData("\"dynamo.http.tokens\" = t", "set dynamo.http.tokens")]
    [InlineData("DYNAMO_HTTP_TOKENS = t", "set dynamo.http.tokens")]
    [InlineData("dynamo.http.tokens = \"\"\nhttp.tokens = t", "set dynamo.http.tokens")]
    [InlineData("dynamo.tokens = t", "dynamo.tokens is not a setting")]
    [InlineData("http.certificate.path = c", "set dynamo.http.certificate.path")]
    [InlineData("cluster.secret = s", "set dynamo.cluster.secret")]
    [InlineData("dotnetty.tcp.enable-ssl = on", $"set {Tcp}.enable-ssl")]
    [InlineData("akka.remote.dotnetty.tcp.enable-ssl = on", $"set {Tcp}.enable-ssl")]
    [InlineData("akka.remote.dot-netty.tpc.EnableSsl = on", $"set {Tcp}.enable-ssl")]
    [InlineData("akka.remote.dot-netty.ssl.revoked = r", $"set {Tcp}.ssl.revoked")]
    [InlineData("dynamo.http.tokens { path = t }", "dynamo.http.tokens must be a single value")]
    [InlineData("dynamo.http.tokens = [t]", "dynamo.http.tokens must be a single value")]
    [InlineData("dynamo.http.tokens = []", "dynamo.http.tokens must be a single value")]
    [InlineData("dynamo.http.certificate = c", "dynamo.http.certificate must be a section")]
    [InlineData($"{Tcp}.enable-ssl = [on]", "enable-ssl must be a single value")]
    [InlineData($"{Tcp}.ssl.revoked = [a, b]", "revoked must be a single value")]
    public void A_wrong_place_or_shape_is_refused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<BadConfigException>(() => Parse(text)).Message);

    [Theory]
    [InlineData("tokens = t\ndynamo.http.tokens = ${tokens}", "t")]
    [InlineData("http { tokens = t }\ndynamo.http = ${http}", "t")]
    [InlineData("shop.smtp.enable-ssl = on\nshop.tokens = 5", "")]
    [InlineData("akka.remote.helios.tcp.enable-ssl = off", "")]
    public void Variables_and_settings_of_the_application_are_accepted(string text, string tokens) =>
        Assert.Equal(tokens, Parse(text).Settings.Http.Tokens);

    private static NodeConfig Parse(string text) => NodeConfig.Parse($"dynamo.node.name = n1\n{text}");
}
