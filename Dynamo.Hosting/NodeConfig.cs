using Akka.Configuration;
using Dynamo.Actors.Access;
using Dynamo.Actors.Node;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Access;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Hosting.Hocon;
using Dynamo.Protocol;
using Dynamo.Remoting;
using Dynamo.Storage;

namespace Dynamo.Hosting;

/// <summary>A node's configuration: its HOCON over the reference, as typed settings and as the configuration of its actor system.</summary>
public sealed record NodeConfig(DynamoSettings Settings, Config Akka)
{
    internal const string HostKey = $"{Tcp}.hostname";
    internal const string PortKey = $"{Tcp}.port";
    private const string PublicHostKey = $"{Tcp}.public-hostname";
    private const string PublicPortKey = $"{Tcp}.public-port";
    internal const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>The node's address for clients, as host:port. Not usable with port 0, where the system chooses the port.</summary>
    public string Contact => new NodeAddress(
        Akka.GetString(KnownHostKey(Akka), ""),
        Akka.GetInt(Akka.GetString(PublicPortKey, "0") is "" or "0" ? PortKey : PublicPortKey)).ToString();

    internal Exposure Exposure => NodeExposure.Of(Akka, Settings);

    /// <summary>Lines that have no effect, or probably not the intended one.</summary>
    internal IReadOnlyList<string> Warnings { get; private init; } = [];

    /// <inheritdoc cref="SettingsReview.Describe"/>
    internal IEnumerable<string> Describe() => SettingsReview.Describe(Akka);

    /// <summary>Reads a file and its includes.</summary>
    /// <exception cref="BadConfigException">The file is missing, is not HOCON, or has an invalid setting.</exception>
    public static NodeConfig Load(string path) => Of(HoconReader.ReadFile(path), path);

    /// <summary>Reads a text; its includes are relative to the current folder.</summary>
    /// <param name="name">Name of the text in errors.</param>
    /// <exception cref="BadConfigException">The text is not HOCON, or has an invalid setting.</exception>
    public static NodeConfig Parse(string hocon, string name = "configuration") => Of(HoconReader.ReadText(hocon, name, folder: ""), name);

    private static NodeConfig Of(HoconDocument document, string name)
    {
        try
        {
            var review = new SettingsReview(document);
            var given = review.Config;
            SecuritySettings.Check(given);
            var settings = DynamoSettings.From(given);
            var threads = ConfigurationFactory.ParseString(
                $"{NodeDispatchers.Store}.threads = {NodeSizing.Of(settings).StoreThreads}");
            var akka = given.WithFallback(threads).WithFallback(DynamoSettings.Reference).WithFallback(WireConfig.Fallback);
            foreach (var key in (string[])[PortKey, PublicPortKey])
            {
                var port = akka.GetString(key, "");
                if (!ushort.TryParse(port, out _)) throw new SettingsException($"{key} = '{port}': expected a whole number from 0 to {ushort.MaxValue}");
            }
            DemandReach(akka, settings);
            if (SocketTransport.IgnoredTlsSetting(akka) is { } ignored)
                throw new SettingsException($"DotNetty ignores {ignored}: turn it off, or use the default transport");
            DemandClosed(akka, settings);
            return new NodeConfig(settings, akka)
            {
                Warnings =
                [
                    .. review.Warnings, .. InstanceOverrides.Warnings(document.Unresolved),
                    .. BudgetWarnings(settings.Storage), .. HostWarnings(settings),
                ],
            };
        }
        catch (Exception e) when (e is SettingsException or ConfigurationException)
        {
            throw new BadConfigException($"{name}: {e.Message}");
        }
    }

    /// <summary>Reads the files that the settings of the transport name, as the start will.</summary>
    /// <exception cref="ConfigurationException">One of them is missing or of no use.</exception>
    public void CheckFiles() => ReadTlsFiles();

    /// <inheritdoc cref="CheckFiles"/>
    /// <returns>Null: TLS is off.</returns>
    internal TlsSettings? ReadTlsFiles()
    {
        try
        {
            return SocketTransport.ReadFiles(Akka.GetConfig(Tcp));
        }
        catch (ConfigurationException e)
        {
            throw new ConfigurationException($"{Tcp}.{e.Message}", e);
        }
    }

    // Below this size, the runtime's own memory leaves too little of the budget. Smaller budgets have always started.
    private static IEnumerable<string> BudgetWarnings(StorageSettings storage)
    {
        const int minBoundMiB = 512;
        var mib = storage.MemoryBytes >> 20;
        if (storage.Engine != "memory" && mib < minBoundMiB)
            yield return $"dynamo.memory is {mib} MiB: under load, a node can exceed a budget below {minBoundMiB} MiB";
    }

    private static IEnumerable<string> HostWarnings(DynamoSettings settings)
    {
        if (StatusWarnings.OfMemory(settings) is { } memory) yield return memory;
        var exportsMetrics = settings.Http.IsEnabled || settings.Telemetry.OtlpEndpoint is not null;
        if (exportsMetrics && NodeMetrics.WhyNotExported is { } metrics) yield return metrics;
    }

    // A node that others cannot reach would join and own partitions all the same, for it can reach them.
    private static void DemandReach(Config akka, DynamoSettings settings)
    {
        var key = KnownHostKey(akka);
        // Akka.Remote takes an empty hostname for all addresses.
        var host = akka.GetString(key, "") is { Length: > 0 } given ? given : "0.0.0.0";
        if (HostReach.WhyNot(host, settings.Cluster.Seeds) is { } reason)
            throw new SettingsException($"{key} = '{akka.GetString(key, "")}' {reason}: set {PublicHostKey} (or hostname) to an address by which all nodes reach this one");
    }

    private static void DemandClosed(Config akka, DynamoSettings settings)
    {
        if (NodeExposure.LacksAuthorities(akka))
            throw new SettingsException($"{Tcp}.ssl.authorities is not set: name a PEM file with the cluster's root CA");
        if (NodeExposure.Of(akka, settings).WhyRefused is { } reason) throw new SettingsException(reason);
    }

    // The public hostname is the one that other nodes use, if there is one.
    private static string KnownHostKey(Config akka) => string.IsNullOrWhiteSpace(akka.GetString(PublicHostKey, "")) ? HostKey : PublicHostKey;
}
