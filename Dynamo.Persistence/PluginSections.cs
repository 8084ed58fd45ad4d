using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Dynamo.Persistence;

/// <summary>Finds this package's plugins in a configuration. A plugin's section may have any path.</summary>
internal static class PluginSections
{
    public static List<(string PluginId, Config Section)> In(Config config, Type plugin) =>
        [.. Beneath(config.Root, prefix: "", plugin)];

    private static IEnumerable<(string PluginId, Config Section)> Beneath(HoconValue parent, string prefix, Type plugin)
    {
        foreach (var (key, value) in parent.GetObject().Items.Where(item => item.Value.IsObject()))
        {
            if (HasClass(value, plugin)) yield return (prefix + key, new Config(new HoconRoot(value)));
            foreach (var nested in Beneath(value, $"{prefix}{key}.", plugin)) yield return nested;
        }
    }

    // By name, because resolving the class of every section would load other plugins' assemblies.
    private static bool HasClass(HoconValue section, Type plugin) =>
        section.GetChildObject("class") is { } name
        && name.IsString()
        && name.GetString()?.Split(',')[0].Trim() == plugin.FullName;
}
