using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Akka.Event;
using Dynamo.Remoting.Tests.Support;
using Google.Protobuf;

namespace Dynamo.Remoting.Tests;

/// <summary>East trusts the CA of another site. Both CAs have the same subject, as the manual's recipe makes them.</summary>
public sealed class SiteAuthorityTests : TransportTest
{
    [Theory]
    [InlineData("", "node", "no trusted authority has signed it. To link another data centre, add its authority to ssl.link-authorities")]
    [InlineData("link", "node", "link")]
    [InlineData("link", "node@east", "link")]
    [InlineData("link", "admin", "its authority is trusted only for the role link (ssl.link-authorities)")]
    [InlineData("link", "client", "its authority is trusted only for the role link (ssl.link-authorities)")]
    [InlineData("client", "node", "its authority is trusted only for the role client (ssl.client-authorities)")]
    [InlineData("link client", "client", "client")]
    [InlineData("link client", "node@west", "link")]
    [InlineData("link client", "admin", "its authority is trusted only for the role client (ssl.client-authorities)")]
    public void A_limited_authority_vouches_for_its_role_alone(string trusted, string unit, string expected)
    {
        using TestAuthority east = new(), west = new();
        var limits = trusted.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(role => Trusting(role, west));
        var tls = Settings(east.Hocon("node@east") + string.Concat(limits));
        Assert.EndsWith(expected, RoleOrRefusal(tls, west, unit), StringComparison.Ordinal);
        Assert.Equal(("node", "admin"), (RoleOrRefusal(tls, east, "node"), RoleOrRefusal(tls, east, "admin")));
    }

    [Fact]
    public void Authorities_with_the_same_subject_can_share_a_file()
    {
        using TestAuthority east = new(), west = new(), stranger = new();
        File.AppendAllText(east.PemFile, "\n" + File.ReadAllText(west.PemFile));
        var tls = Settings(east.Hocon("node") + Trusting("link", west));
        Assert.Equal(("admin", "admin"), (RoleOrRefusal(tls, east, "admin"), RoleOrRefusal(tls, west, "admin")));
        Assert.EndsWith("no trusted authority has signed it", RoleOrRefusal(tls, stranger, "admin"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_revocation_list_of_another_site_counts_for_its_own_certificates_alone()
    {
        using TestAuthority east = new(), west = new();
        var hocon = east.Hocon("node", name: "own") + Trusting("link", west) + $"\nssl.revoked = \"{west.RevokedFile}\"";
        west.Hocon("node", name: "peer");
        using X509Certificate2 own = east.CertificateOf("own"), peer = west.CertificateOf("peer");
        west.Revoke(own);
        west.Revoke(peer);
        var trust = Settings(hocon).Trust;
        Assert.Equal((null, "it is revoked"), (trust.WhyNot(own, null, default), trust.WhyNot(peer, null, default, Role.Link)));
    }

    [Theory]
    [InlineData("use-roles = off")]
    [InlineData("require-mutual-authentication = off")]
    [InlineData("suppress-validation = on")]
    public void A_limit_that_would_not_be_enforced_is_refused(string setting)
    {
        using TestAuthority east = new(), west = new();
        var error = Assert.Throws<ConfigurationException>(() => Settings($"{east.Hocon("node")}{Trusting("link", west)}\nssl.{setting}"));
        Assert.StartsWith("ssl.link-authorities needs", error.Message, StringComparison.Ordinal);
    }

    // West trusts east fully, so only east's guard filters.
    [Fact]
    public async Task Only_link_messages_pass_in_either_direction()
    {
        using TestAuthority east = new(), west = new();
        File.AppendAllText(west.PemFile, "\n" + File.ReadAllText(east.PemFile));
        var (a, b) = (await Start(east.Hocon("node") + Trusting("link", west)), await Start(west.Hocon("node")));
        var (here, inboxHere, there, inboxThere) = await a.TalkTo(b);
        foreach (var (from, to) in new[] { (here, inboxThere), (there, inboxHere) })
        {
            from.Write(Frame("R1.1"));
            from.Write(Frame("L1.1"));
            Assert.Equal(Frame("L1.1"), await to.Next());
        }
        var handle = (SocketAssociationHandle)here;
        Assert.Equal((false, true), (TryWrite(handle, "R1.1"), TryWrite(handle, "L2.1")));
        Assert.Equal(Frame("L2.1"), await inboxThere.Next());
    }

    private static ReadOnlySpan<byte> Recipient => "akka.ssl.tcp://dynamo@127.0.0.1:1/user/a"u8;

    private static ByteString Frame(string manifest) =>
        ByteString.CopyFrom(MessageFrame.Write(Recipient, [], 4607, ByteString.CopyFromUtf8(manifest).Span, []));

    private static bool TryWrite(SocketAssociationHandle handle, string manifest)
    {
        var around = new byte[200];
        var (before, after) = MessageFrame.WriteAround(Recipient, [], 4607, ByteString.CopyFromUtf8(manifest).Span, 0, around);
        return handle.TryWrite(new OutgoingFrame(around.AsSpan(0, before), new DirectBytes([], []), around.AsSpan(before, after)));
    }

    private static string Trusting(string role, TestAuthority authority) => $"\nssl.{role}-authorities = \"{authority.PemFile}\"";

    private static TlsSettings Settings(string hocon) =>
        TlsSettings.From(ConfigurationFactory.ParseString(hocon).GetConfig("ssl"), NoLogger.Instance);

    private static string RoleOrRefusal(TlsSettings tls, TestAuthority signer, string unit)
    {
        signer.Hocon(unit, name: "peer");
        using var certificate = signer.CertificateOf("peer");
        string? refusal = null;
        tls.Validator("peer", NoLogger.Instance, ofServer: false, reason => refusal = reason)(tls, certificate, null, default);
        return refusal ?? tls.RoleOf(certificate)!.Name;
    }
}
