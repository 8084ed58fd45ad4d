using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Dynamo.Remoting.Tests.Support;
using Google.Protobuf;

namespace Dynamo.Remoting.Tests;

/// <summary>What a certificate is good for: whose are accepted, and what their holders may send.</summary>
[Trait("Level", "Gate")]
public sealed class RoleTests(TestAuthority authority) : TransportTest, IClassFixture<TestAuthority>
{
    [Fact]
    public async Task Nodes_with_certificates_of_the_authority_talk()
    {
        var (a, b) = (await Start(authority.Hocon("node", name: "a")), await Start(authority.Hocon("node", name: "b")));
        var (here, _, _, inbox) = await a.TalkTo(b);
        Assert.True(here.Write(Numbered(1, 100)));
        AssertNumbered(1, 100, await inbox.Next());
    }

    [Fact]
    public async Task Both_sides_send_their_intermediate()
    {
        using TestAuthority east = new("east", authority), west = new("west", authority);
        var (a, b) = (await Start(east.Hocon("node")), await Start(west.Hocon("node")));
        var (here, _, _, inbox) = await a.TalkTo(b);
        Assert.True(here.Write(Numbered(1, 100)));
        AssertNumbered(1, 100, await inbox.Next());
    }

    [Fact]
    public async Task A_wrong_role_is_refused()
    {
        var (a, b) = (await Start(authority.Hocon("stranger", name: "bad")), await Start(authority.Hocon("node")));
        await RefusedAsync(a, b, "its organizational unit (OU) is 'stranger'");
    }

    [Fact]
    public async Task An_expired_certificate_is_refused_to_others_and_to_oneself()
    {
        var error = await Assert.ThrowsAsync<ConfigurationException>(() => Start(authority.Hocon("node", isExpired: true, "old")));
        Assert.Contains("ssl.certificate cannot be used: it expired on", error.Message, StringComparison.Ordinal);

        var by = await Start(authority.Hocon("node"));
        using var peer = new TcpClient();
        await peer.ConnectAsync(by.EndPoint);
        await using var stream = new SslStream(peer.GetStream());
        using var expired = authority.CertificateOf("old");
        await EventFilter.Warning(contains: "is refused: certificate has expired").ExpectOneAsync(Given.Long, async () =>
        {
            try
            {
                await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
                {
                    TargetHost = "node",
                    LocalCertificateSelectionCallback = (_, _, _, _, _) => expired,
                    RemoteCertificateValidationCallback = (_, _, _, _) => true,
                });
                await stream.ReadAtLeastAsync(new byte[1], 1);
            }
            catch (Exception e) when (e is IOException or AuthenticationException)
            {
                // The refusal.
            }
        });
    }

    // Otherwise it would let those in again whom the authority's own list names.
    [Fact]
    public void A_revocation_list_of_another_authority_is_refused()
    {
        using var other = new TestAuthority();
        Assert.False(RevocationList.Read(authority.Revoked, [authority.Own]).Contains(authority.Own));
        Assert.Throws<CryptographicException>(() => RevocationList.Read(other.Revoked, [authority.Own]));
        // Whatever stands before it in the file.
        File.WriteAllText(other.RevokedFile, $"{authority.Own.ExportCertificatePem()}\n{File.ReadAllText(other.RevokedFile)}");
        Assert.Throws<CryptographicException>(() => RevocationList.Read(other.Revoked, [authority.Own]));
        RevocationList.Read(other.Revoked, [other.Own]);
    }

    [Fact]
    public async Task A_certificate_of_another_authority_is_refused()
    {
        using var other = new TestAuthority();
        var (a, b) = (await Start(other.Hocon("node")), await Start(authority.Hocon("node")));
        await Assert.ThrowsAsync<InvalidAssociationException>(() => a.Transport.Associate(b.Address).WaitAsync(Given.Long));
    }

    [Fact]
    public async Task A_revoked_certificate_is_refused_without_a_restart()
    {
        var (a, b) = (await Start(authority.Hocon("node", name: "lost")), await Start(authority.Hocon("node")));
        await a.TalkTo(b);
        authority.Revoke("lost");
        // The list is looked at once a second; until then connections are accepted.
        for (var deadline = DateTime.UtcNow + Given.Long; DateTime.UtcNow < deadline;)
        {
            try
            {
                var handle = await a.Transport.Associate(b.Address).WaitAsync(Given.Long);
                var ended = Node.Listen(handle).Ended;
                if (await Task.WhenAny(ended, b.Inbound()) == ended) return;
            }
            catch (InvalidAssociationException)
            {
                return;
            }
        }
        Assert.Fail("it is still accepted");
    }

    [Fact]
    public async Task A_clients_certificate_does_not_pass_for_a_nodes()
    {
        var (node, client) = (await Start(authority.Hocon("node")), await Start(authority.Hocon("client", name: "client")));
        var error = await Assert.ThrowsAsync<InvalidAssociationException>(() => node.Transport.Associate(client.Address).WaitAsync(Given.Long));
        Assert.Contains("is refused: the role client is not that of a node", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_a_nodes_certificate_is_good_for_the_address_of_a_node()
    {
        var hello = ByteString.CopyFrom(Handshake.Associate(new Address("akka.ssl.tcp", "dynamo", "10.0.0.1", 7100), uid: 7));
        var by = await Start($"{authority.Hocon("node")}\ndial-only = [dynamo, {Sys.Name}]");
        var (node, client) = (await Start(authority.Hocon("node", name: "other")), await Start(authority.Hocon("client", name: "client")));
        var (fromNode, _, _, inbox) = await node.TalkTo(by);
        fromNode.Write(hello);
        Assert.Equal(hello, await inbox.Next());

        var (fromClient, ended, _, _) = await client.TalkTo(by);
        await EventFilter.Warning(contains: "it calls itself dynamo, as nodes do, and the role of its certificate (").ExpectOneAsync(Given.Long, async () =>
        {
            fromClient.Write(hello);
            await ended.Ended;
        });
    }

    // Akka.Remote takes the last of two.
    [Fact]
    public async Task A_client_cannot_hide_a_nodes_address_behind_its_own()
    {
        var (by, client) = await StartWithClientAsync();
        var (fromClient, ended, _, _) = await client.TalkTo(by);
        await EventFilter.Warning(contains: "its handshake cannot be read, and the role of its certificate (").ExpectOneAsync(Given.Long, async () =>
        {
            fromClient.Write(ByteString.CopyFrom([.. Handshake.Associate(Guest, uid: 7), .. Handshake.Associate(new Address("akka.ssl.tcp", "dynamo", "10.0.0.1", 7100), uid: 7)]));
            await ended.Ended;
        });
    }

    // The answer would go there, over a connection that the node makes.
    [Theory]
    [InlineData("akka.ssl.tcp://dynamo@10.0.0.1:7100/user/a")]
    [InlineData("akka.ssl.tcp://dynamo@10.0.0.1:7100/akka.ssl.tcp://guest@10.0.0.9:4000/user/a")]
    public async Task A_client_cannot_ask_in_the_name_of_another_address(string sender)
    {
        var (by, client) = await StartWithClientAsync();
        var (fromClient, ended, _, inbox) = await client.TalkTo(by);
        fromClient.Write(ByteString.CopyFrom(Handshake.Associate(Guest, uid: 7)));
        fromClient.Write(Asking($"{Guest}/user/a"));
        await inbox.Next();
        await inbox.Next();
        await EventFilter.Warning(contains: $"it sends a message in the name of {sender}").ExpectOneAsync(Given.Long, async () =>
        {
            fromClient.Write(Asking(sender));
            await ended.Ended;
        });
    }

    private static readonly Address Guest = new("akka.ssl.tcp", "guest", "10.0.0.9", 4000);

    private static ByteString Asking(string sender) =>
        ByteString.CopyFrom(MessageFrame.Write("akka.ssl.tcp://dynamo@10.0.0.2:7100/user/b"u8.ToArray(), System.Text.Encoding.UTF8.GetBytes(sender), 4607, "C1.1"u8.ToArray(), []));

    private async Task<(Node By, Node Client)> StartWithClientAsync() =>
        (await Start($"{authority.Hocon("node")}\ndial-only = [dynamo, {Sys.Name}]"), await Start(authority.Hocon("client", name: "client")));

    private async Task RefusedAsync(Node from, Node by, string reason) =>
        await EventFilter.Warning(contains: $"is refused: {reason}").ExpectOneAsync(Given.Long, async () =>
        {
            // The client may consider the handshake done before the server has judged it.
            try
            {
                await Node.Listen(await from.Transport.Associate(by.Address).WaitAsync(Given.Long)).Ended;
            }
            catch (InvalidAssociationException)
            {
                // The refusal reached it earlier.
            }
        });
}
