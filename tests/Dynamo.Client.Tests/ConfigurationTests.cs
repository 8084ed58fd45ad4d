using Microsoft.Extensions.Configuration;

namespace Dynamo.Client.Tests;

public sealed class ConfigurationTests
{
    private const string Text = "a:1, [::1]:2;timeout=1.5s,Tls:Certificate=c.pfx,Tls:Password=x=";

    [Fact]
    public void A_connection_string_a_section_and_the_binder_give_the_same_options()
    {
        var section = Section(
            ":Contacts:0=a:1", ":Contacts:1=[::1]:2", ":Timeout=00:00:01.5",
            ":Tls:Certificate=c.pfx", ":Tls:Password=x=");
        DynamoClientOptions[] all =
        [
            DynamoClientOptions.Parse(Text), DynamoClientOptions.From(Section($"={Text}")),
            DynamoClientOptions.From(section), section.Get<DynamoClientOptions>()!,
        ];
        Assert.All(all, o => Assert.Equal(
            ("a:1 [::1]:2", 1.5, new DynamoTls("c.pfx", "x=")),
            (string.Join(' ', o.Contacts), o.Timeout.TotalSeconds, o.Tls)));
    }

    [Fact]
    public void A_key_file_reaches_the_transport() => Assert.Equal(
        "tls.key",
        DynamoClientOptions.Parse("a:1;Tls:Certificate=tls.crt;Tls:Key=tls.key").Tls!.Section.GetString("certificate.key"));

    [Fact]
    public void Revocation_lists_reach_the_transport_which_skips_the_untrusted_ones()
    {
        var ssl = DynamoClientOptions.Parse("a:1;Tls:Certificate=client.p12;Tls:Revoked=revoked.pem").Tls!.Section;
        Assert.Equal(("revoked.pem", true), (ssl.GetString("revoked"), ssl.GetBoolean("skip-untrusted-lists")));
    }

    [Fact]
    public void Contacts_in_one_string_replace_the_array() => Assert.Equal(
        ["b:2", "c:3"], DynamoClientOptions.From(Section(":Contacts:0=a:1", ":Contacts=b:2,c:3")).ContactAddresses);

    [Fact]
    public void Failover_sites_keep_their_order()
    {
        var section = Section(":Contacts:0=a:1", ":Failover:0=b:1 b:2", ":Failover:1=c:1");
        DynamoClientOptions[] all =
        [
            DynamoClientOptions.Parse("a:1,Failover=b:1 b:2,Failover=c:1"), DynamoClientOptions.From(section),
            section.Get<DynamoClientOptions>()!,
        ];
        Assert.All(all, options => Assert.Equal(["b:1 b:2", "c:1"], options.Failover));
        Assert.Throws<ArgumentOutOfRangeException>(() => DynamoClientOptions.Parse("a:1,Failover=a:1"));
    }

    [Theory]
    [InlineData("a:1,Failover=true", "'true' is not an address")]
    [InlineData("", "section 'Dynamo' is missing or has no contact")]
    [InlineData("a", "'a' is not an address")]
    [InlineData("a:1,Timeout=3", "Timeout: expected a duration")]
    [InlineData("a:1,Timeout=99999999999d", "Timeout: ")]
    [InlineData("a:1,Timout=3s", "unknown client option 'Timout'")]
    [InlineData("a:1,ResendsPuts=on", "expected true or false")]
    [InlineData("a:1,Tls:Password=secret", "lacks Tls:Certificate")]
    [InlineData("a:1,Tls:Password=my,secret", "part 3 of the connection string")]
    public void A_mistake_is_named_without_the_password(string text, string expected)
    {
        var message = Assert.Throws<FormatException>(() => DynamoClientOptions.From(Section($"={text}"))).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    private static IConfiguration Section(params string[] lines) => new ConfigurationBuilder()
        .AddCommandLine([.. lines.Select(line => $"Dynamo{line}")]).Build().GetSection("Dynamo");
}
