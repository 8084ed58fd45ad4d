using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Local;

/// <summary>Linked local clusters, each in a subfolder named after its data centre.</summary>
internal static class LocalSites
{
    private const string Secret = "dynamo.cluster.secret";

    private static readonly string[] Names = ["east", "west", "north"];
    private static readonly TimeSpan LinkLimit = TimeSpan.FromMinutes(1);

    /// <summary>The folders of the data centres within a folder; none if the folder has a cluster of its own.</summary>
    public static ClusterFolder[] In(ClusterFolder folder) =>
        folder.Load() is not null ? [] : [.. Names.Select(name => Of(folder, name)).Where(site => site.Load() is not null)];

    /// <summary>
    /// Starts the nodes that do not run, and links new sites. After a failure, it stops the sites that it has started.
    /// </summary>
    /// <param name="count">Null: the sites that exist.</param>
    public static async Task StartAsync(
        ClusterFolder folder, int? count, UpRequest asked, Lazy<DynamoAdmin> admin, CancellationToken cancellation)
    {
        var known = In(folder);
        if (count < 2 || count > Names.Length)
            throw new UsageException($"--datacenters must be 2 or {Names.Length} (got {count})");
        if (folder.Load() is not null)
            throw new UsageException($"{folder.Path} has a single cluster: name another folder with --dir");
        if (asked.Add is not null)
            throw new UsageException($"--add needs one data centre, such as --dir {Of(folder, Names[0]).Path}");
        var (host, stopped) = (known.FirstOrDefault(), new List<ClusterFolder>());
        var secret = host?.Load()!.GivenSettings.GetValueOrDefault(Secret) ?? $"{Guid.NewGuid():N}";
        var nodes = asked.Nodes ?? host?.Load()!.FounderNames.Count ?? 3;
        try
        {
            foreach (var (i, name) in Names.Index().OrderBy(site => Of(folder, site.Item).Load() is null))
            {
                var site = Of(folder, name);
                var former = site.Load();
                if (former is null && !(i < count)) continue;
                if (former?.Nodes.Any(NodeProcesses.IsRunning) != true) stopped.Add(site);
                var request = asked with { Port = asked.Port + (i * nodes), HttpPort = asked.HttpPort + (i * nodes) };
                if (former is null)
                {
                    var port = request.Port ?? LocalStart.FirstPort + (i * nodes);
                    request = request with { Nodes = nodes, Port = port, Set = [(Secret, secret), .. asked.Set], Site = (name, count!.Value) };
                    request = request with { NeedsLink = host is not null };
                }
                if (former is null || !IsUp(former, request)) await LocalStart.RunAsync(site, request, admin, cancellation);
                if (host is not null && site.Load()!.NeedsLink) await LinkAsync(admin.Value, host, site, cancellation);
                host ??= site;
            }
        }
        catch
        {
            foreach (var site in stopped) await NodeProcesses.StopAsync(site.Load()?.Nodes ?? []);
            throw;
        }
    }

    private static bool IsUp(LocalCluster site, UpRequest asked) =>
        !site.IsStarting && site.Present.All(NodeProcesses.IsRunning) && !asked.Beyond(site).ChangesSettings;

    private static async Task LinkAsync(
        DynamoAdmin admin, ClusterFolder host, ClusterFolder site, CancellationToken cancellation)
    {
        var name = await admin.LinkAsync(ContactOf(host), ContactOf(site), LinkLimit, cancellation);
        await admin.SyncAsync(ContactOf(host), name, TimeSpan.MaxValue, cancellation: cancellation);
        site.Save(site.Load()! with { NeedsLink = false });
    }

    private static NodeAddress ContactOf(ClusterFolder site) => NodeAddress.Parse(site.Load()!.Present[0].Address);

    private static ClusterFolder Of(ClusterFolder folder, string name) => new(Path.Combine(folder.Path, name));
}
