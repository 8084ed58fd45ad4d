using System.Net;
using System.Net.Sockets;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Faults of a node's log, which must fail no request.</summary>
internal static class OutputFaults
{
    private const int MoreThanAPipeHolds = 1 << 20;
    private static readonly TimeSpan ProofLimit = TimeSpan.FromMinutes(1);
    private static int _provoked;

    /// <summary>Stops reading the node's standard output, and fills that pipe.</summary>
    public static async Task<Func<Task>> StopReadingAsync(HostProcess host, int httpPort)
    {
        var resume = host.PauseOutput();
        var pipe = new FileStream($"/proc/{host.ProcessId}/fd/1", FileMode.Open, FileAccess.Write, FileShare.ReadWrite, 0);
        var filling = Task.Factory.StartNew(
            () =>
            {
                using (pipe) pipe.Write([.. Enumerable.Repeat((byte)'\n', MoreThanAPipeHolds)]);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await ProvokeLineAsync(httpPort);
        return () =>
        {
            Assert.False(filling.IsCompleted, "the output is still read");
            resume();
            return filling;
        };
    }

    /// <summary>Moves the node's log to /dev/full, where every write fails as on a full disk.</summary>
    public static async Task<Func<Task>> FillLogDiskAsync(HostProcess host, int httpPort)
    {
        await MoveLogAsync(host, isFull: true);
        await ProvokeLineAsync(httpPort);
        await ProvokeLineAsync(httpPort);
        return async () =>
        {
            await ProvokeLineAsync(httpPort);
            await MoveLogAsync(host, isFull: false);
            await ProvokeLineAsync(httpPort);
            await host.AwaitLineAsync("dropped log lines");
        };
    }

    private static Task MoveLogAsync(HostProcess host, bool isFull)
    {
        const string full = "/dev/full";
        host.LinkLogTo(isFull ? full : HostProcess.StandardOutput);
        Cli.Signal(host.ProcessId, "HUP");
        return Waiting.UntilAsync(() => Task.FromResult(Sockets.IsHeldBy(host.ProcessId, full) == isFull), ProofLimit, "the new log");
    }

    // The node logs the attempt. With tokens it logs the refusal instead, but only once a minute for each address.
    private static async Task ProvokeLineAsync(int httpPort)
    {
        var count = Interlocked.Increment(ref _provoked);
        using var client = new TcpClient(new IPEndPoint(new IPAddress([127, 1, (byte)(count >> 7), (byte)(1 + (count & 127))]), 0));
        await client.ConnectAsync(IPAddress.Loopback, httpPort);
        await client.GetStream().WriteAsync(
            "POST /admin/nothing HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray());
        using var response = new StreamReader(client.GetStream());
        Assert.StartsWith("HTTP/1.1 4", await response.ReadToEndAsync().WaitAsync(ProofLimit), StringComparison.Ordinal);
    }
}
