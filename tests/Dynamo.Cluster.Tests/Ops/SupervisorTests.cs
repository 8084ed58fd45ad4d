using System.Net.Sockets;
using System.Text;

namespace Dynamo.Cluster.Tests.Ops;

/// <summary>What systemd and a preStop hook rely on.</summary>
public sealed class SupervisorTests
{
    [Fact]
    public async Task A_node_notifies_systemd_of_its_start_and_stop()
    {
        using var node = new HostProcess();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var systemd = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        systemd.Bind(new UnixDomainSocketEndPoint(node.At("notify")));
        node.Variables = new Dictionary<string, string> { ["NOTIFY_SOCKET"] = node.At("notify") };

        Assert.Equal(2, (await node.RunAsync("dynamo.bucket.w = 9")).Status);
        Assert.Equal(0, systemd.Available);
        await node.StartAsync();
        Assert.Equal("READY=1", await NextAsync());
        Cli.Signal(node.Process.Id, "TERM");
        Assert.Equal("STOPPING=1", await NextAsync());

        async Task<string> NextAsync()
        {
            var message = new byte[100];
            return Encoding.UTF8.GetString(message, 0, await systemd.ReceiveAsync(message, limit.Token));
        }
    }

    [Fact]
    public async Task A_wait_outlasts_a_contact_that_does_not_respond()
    {
        using var node = new HostProcess();
        using var dynamo = new Cli();
        using var hook = dynamo.Start(["admin", "can-stop", "--wait", "2m", "--lease", "1m", "--contact", node.Address]);
        try
        {
            Assert.StartsWith("dynamo: still waiting", await hook.StandardError.ReadLineAsync(), StringComparison.Ordinal);
            await node.StartAsync();
            Assert.Equal("n1 may stop, and holds the stop lease", await hook.StandardOutput.ReadLineAsync());
        }
        finally
        {
            hook.Kill();
        }
    }
}
