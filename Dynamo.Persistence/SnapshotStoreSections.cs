using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Dynamo.Persistence;

/// <summary>Finds this package's snapshot stores in a configuration. A plugin's section may have any path.</summary>
internal static class SnapshotStoreSections
{
    public static List<(string PluginId, Config Section)> In(Config config) => [.. Beneath(config.Root, prefix: "")];

    private static IEnumerable<(string PluginId, Config Section)> Beneath(HoconValue parent, string prefix)
    {
        foreach (var (key, value) in parent.GetObject().Items.Where(item => item.Value.IsObject()))
        {
            if (IsSnapshotStore(value)) yield return (prefix + key, new Config(new HoconRoot(value)));
            foreach (var store in Beneath(value, $"{prefix}{key}.")) yield return store;
        }
    }

    // By name, because resolving the class of every section would load other plugins' assemblies.
    private static bool IsSnapshotStore(HoconValue section) =>
        section.GetChildObject("class") is { } name
        && name.IsString()
        && name.GetString()?.Split(',')[0].Trim() == typeof(DynamoSnapshotStore).FullName;
}
