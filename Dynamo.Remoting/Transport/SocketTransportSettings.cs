using System.Net;
using Akka.Actor;
using Akka.Configuration;

namespace Dynamo.Remoting;

/// <summary>The settings of <c>akka.remote.dot-netty.tcp</c> that apply to a socket. Sizes are in bytes.</summary>
/// <param name="PublicPort">Null: the port that was bound.</param>
/// <param name="MaximumFrameSize">At least 32000. Larger frames are refused in both directions.</param>
/// <param name="SendBufferSize">The socket's buffer; null leaves it to the operating system.</param>
/// <param name="HighWaterMark">A write is refused while this much waits to be sent.</param>
/// <param name="FlushWait">The time limit for a closing connection to send what was written.</param>
/// <param name="Polls">See <see cref="Polling"/>.</param>
/// <param name="DialOnly">Names of the actor systems that may be dialled; empty: all.</param>
/// <param name="Tls">Null without <c>enable-ssl</c>.</param>
internal sealed record SocketTransportSettings(
    string Hostname,
    int Port,
    string PublicHostname,
    int? PublicPort,
    bool DnsUseIpv6,
    bool EnforceIpFamily,
    TimeSpan ConnectionTimeout,
    int MaximumFrameSize,
    int? SendBufferSize,
    int? ReceiveBufferSize,
    int Backlog,
    bool NoDelay,
    bool KeepAlive,
    bool ReuseAddress,
    bool BigEndian,
    int HighWaterMark,
    TimeSpan FlushWait,
    bool UsesEpoll,
    bool Polls,
    IReadOnlyList<string> DialOnly,
    TlsSettings? Tls)
{
    /// <summary>
    /// The high-water mark when <c>write-buffer-high-water-mark</c> is 0: some tens of milliseconds of a fast link. What the connection does not take, Akka.Remote keeps, and copies more often.
    /// </summary>
    public const int DefaultHighWaterMark = 64 * 1024 * 1024;

    private const int SmallestFrameLimit = 32_000;

    /// <summary>Bytes that Akka.Remote and the frame's length add to a payload that it found small enough: DotNetty's limit counts both.</summary>
    private const int Overhead = 16;

    /// <summary>The largest message.</summary>
    public int MaximumPayloadBytes => MaximumFrameSize - Overhead;

    /// <exception cref="ConfigurationException">A setting is invalid.</exception>
    public static SocketTransportSettings From(ActorSystem system, Config config)
    {
        var hostname = config.GetString("hostname", "");
        if (string.IsNullOrWhiteSpace(hostname)) hostname = IPAddress.Any.ToString();
        var publicHostname = config.GetString("public-hostname", "");
        var publicPort = config.GetInt("public-port", 0);
        var frame = Size(config, "maximum-frame-size") ?? 128_000;
        if (frame < SmallestFrameLimit) throw new ConfigurationException($"maximum-frame-size is {frame}, must be {SmallestFrameLimit} or more");
        var byteOrder = config.GetString("byte-order", "little-endian");
        return new SocketTransportSettings(
            Hostname: hostname,
            Port: config.GetInt("port", 2552),
            PublicHostname: string.IsNullOrWhiteSpace(publicHostname) ? hostname : publicHostname,
            PublicPort: publicPort > 0 ? publicPort : null,
            DnsUseIpv6: config.IsOn("dns-use-ipv6"),
            EnforceIpFamily: config.IsOn("enforce-ip-family"),
            ConnectionTimeout: config.GetTimeSpan("connection-timeout", TimeSpan.FromSeconds(15)),
            MaximumFrameSize: frame,
            SendBufferSize: Size(config, "send-buffer-size"),
            ReceiveBufferSize: Size(config, "receive-buffer-size"),
            Backlog: config.GetInt("backlog", 4096),
            NoDelay: config.IsOn("tcp-nodelay", usual: true),
            KeepAlive: config.IsOn("tcp-keepalive", usual: true),
            ReuseAddress: ReusesAddress(config),
            BigEndian: byteOrder switch
            {
                "little-endian" => false,
                "big-endian" => true,
                _ => throw new ConfigurationException($"byte-order is \"{byteOrder}\", must be little-endian or big-endian"),
            },
            HighWaterMark: Size(config, "write-buffer-high-water-mark") ?? DefaultHighWaterMark,
            FlushWait: system.Settings.Config.GetTimeSpan("akka.remote.flush-wait-on-shutdown", TimeSpan.FromSeconds(2)),
            UsesEpoll: config.IsOn("epoll", usual: true) && OperatingSystem.IsLinux(),
            Polls: config.IsOn("polling"),
            DialOnly: [.. config.GetStringList("dial-only", [])],
            Tls: config.IsOn("enable-ssl") ? TlsSettings.From(system, config.GetConfig("ssl") ?? Config.Empty) : null);
    }

    /// <returns>Null when it is absent or 0.</returns>
    private static int? Size(Config config, string name) =>
        config.GetByteSize(name, null) switch
        {
            null or 0 => null,
            > 0 and <= int.MaxValue and var size => (int)size,
            var size => throw new ConfigurationException($"{name} is {size} bytes, must be from 0 to {int.MaxValue}"),
        };

    private static bool ReusesAddress(Config config) =>
        config.GetString("tcp-reuse-addr", null) is null or "off-for-windows" ? !OperatingSystem.IsWindows() : config.IsOn("tcp-reuse-addr");
}
