using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Hosting;
using Dynamo.Protocol;
using Dynamo.Storage;

namespace Dynamo.Host;

/// <summary>
/// `--reuse-name`. A member's name is never valid again after it has left or was removed, which bars its old store. So
/// an empty node with such a name takes the next generation of it, and records that in its data directory.
/// </summary>
internal static class ReusedName
{
    private const string NameFile = "node-name";
    private static readonly int MaxLength = NodeId.MaxLength - ".9999".Length;
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Checked at every start, because a name cannot be shortened by the time it needs a suffix.</summary>
    /// <exception cref="ConfigurationException">Later generations of the name would be too long.</exception>
    public static void CheckLength(NodeId name)
    {
        if (name.Name.Length <= MaxLength) return;
        throw new ConfigurationException($"dynamo.node.name has {name.Name.Length} characters, "
            + $"but --reuse-name allows {MaxLength}, to leave room for a suffix");
    }

    public static async Task<NodeConfig> ApplyAsync(NodeConfig config, NodeOutput output)
    {
        var (settings, name) = (config.Settings, config.Settings.Node.Id);
        var (folder, isDurable) = (settings.Storage.Sqlite.DataDir, settings.Storage.Engine != "memory");
        var file = Path.Combine(folder, NameFile);
        if (isDurable && StorageEngines.HasStore(folder))
        {
            if (File.Exists(file)) name = new NodeId((await File.ReadAllTextAsync(file)).Trim());
            if (!name.IsGenerationOf(settings.Node.Id))
                throw new InvalidDataException($"{file} belongs to node {name}, not to {settings.Node.Id}");
        }
        else
        {
            name = (await AskSeedsAsync(config, output)).UsableName(name);
            if (isDurable) Save(file, name);
        }
        return config with { Settings = settings with { Node = settings.Node with { Id = name } } };
    }

    // A founder asks once, since there may be no cluster yet. Any other node is of no use until a seed responds.
    private static async Task<ClusterState> AskSeedsAsync(NodeConfig config, NodeOutput output)
    {
        var cluster = config.Settings.Cluster;
        if (cluster.Seeds.IsEmpty) return ClusterState.Empty;
        Config asClient = """
            akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp { port = 0, public-port = 0 } }
            """;
        var system = ActorSystem.Create($"dynamo-client-{Guid.NewGuid():n}", asClient.WithFallback(config.Akka));
        try
        {
            for (var round = 0; ; round++)
            {
                var responses = await Task.WhenAll(cluster.Seeds.Select(seed => AskAsync(system, seed)));
                var clusters = ClusterChoice.Among([.. responses.OfType<ClusterSighting>().Where(seen => seen.Name == cluster.Name)]);
                if (clusters is [var chosen]) return chosen.State;
                if (cluster.Founders.Contains(config.Settings.Node.Id)) return ClusterState.Empty;
                if (Array.TrueForAll(responses, seen => seen is not null)) await Task.Delay(AskTimeout);
                if (round == 1) output.Print($"waiting for a seed: {string.Join(", ", cluster.Seeds)}");
            }
        }
        finally
        {
            await system.Terminate();
        }
    }

    private static async Task<ClusterSighting?> AskAsync(ActorSystem system, NodeAddress seed)
    {
        var gossiper = NodePaths.GossiperAt(system, seed);
        var directory = await system.AskFromOutside<ClusterDirectory>(gossiper, new DirectoryRequest(0), AskTimeout).OrNullOnTimeout();
        return directory is null ? null : new(directory.ClusterName, directory.Node, directory.State);
    }

    private static void Save(string path, NodeId name)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        using var file = File.Create(path);
        file.Write(Encoding.UTF8.GetBytes($"{name}\n"));
        file.Flush(flushToDisk: true);
    }
}
