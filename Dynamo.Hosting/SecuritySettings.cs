using Akka.Configuration;
using Akka.Configuration.Hocon;
using Dynamo.Actors.Settings;

namespace Dynamo.Hosting;

/// <summary>
/// Refuses a configuration that asks for protection in a way that has no effect. Unknown keys cannot all be refused,
/// because a file may hold substitution variables and an application's own settings.
/// </summary>
internal static class SecuritySettings
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    // Each is off unless set. The name is the key by which a misplaced copy is recognized.
    private static readonly Setting[] All =
    [
        new("dynamo.http", "tokens"),
        new("dynamo.http", "certificate", ".path"),
        new("dynamo.cluster", "secret"),
        new(Tcp, "enable-ssl"),
        new($"{Tcp}.ssl", "certificate", ".path"),
        new($"{Tcp}.ssl", "require-mutual-authentication"),
        new($"{Tcp}.ssl", "validate-certificate-hostname"),
        new($"{Tcp}.ssl", "authorities"),
        new($"{Tcp}.ssl", "link-authorities"),
        new($"{Tcp}.ssl", "client-authorities"),
        new($"{Tcp}.ssl", "revoked"),
    ];

    /// <exception cref="SettingsException">A security setting has the wrong shape or place.</exception>
    public static void Check(Config given)
    {
        if (given.IsEmpty || !given.Root.IsObject()) return;
        var active = All.Where(setting => IsOn(ValueOf(given.Root, setting))).ToArray();
        RefuseMisplaced(given.Root, [], active);
    }

    private static HoconValue? ValueOf(HoconValue value, Setting setting)
    {
        var keys = setting.Path.Split('.');
        for (var i = 0; i < keys.Length; i++)
        {
            if (!value.IsObject()) throw new SettingsException($"{string.Join('.', keys[..i])} must be a section");
            if (value.GetObject().GetKey(keys[i]) is not { } child) return null;
            value = child;
        }
        return value.IsString() ? value
            : throw new SettingsException($"{setting.Path} must be a single value, not a section or a list");
    }

    private static void RefuseMisplaced(HoconValue section, string[] at, Setting[] active)
    {
        foreach (var (key, value) in section.GetObject().Items)
        {
            string[] keys = [.. at, key.Contains('.') ? $"\"{key}\"" : key];
            var path = string.Join('.', keys);
            // DynamoSettings refuses every unknown key in these two sections.
            if (path is "dynamo" or Tcp || !IsOn(value)) continue;
            if (value.IsObject() && value.GetObject().Items.Count > 0)
            {
                RefuseMisplaced(value, keys, active);
                continue;
            }
            var meant = All.Where(setting => setting.Resembles(path)).ToArray();
            if (meant.Length > 0 && !meant.Intersect(active).Any())
                throw new SettingsException($"{path} has no effect here: set {meant[0].Path}, or rename the key");
        }
    }

    private static bool IsOn(HoconValue? value) =>
        value is not null && !(value.IsString() && value.GetString() is null or "" or "off" or "false" or "no");

    private sealed record Setting(string Section, string Name, string Leaf = "")
    {
        public string Path => $"{Section}.{Name}{Leaf}";

        /// <summary>
        /// Whether a path has this setting's name, and at least half of the sections before that name are this
        /// setting's. Case and punctuation are ignored.
        /// </summary>
        public bool Resembles(string path)
        {
            var keys = path.Split('.').Select(Normalized).ToArray();
            var at = Array.IndexOf(keys, Normalized(Name));
            var sections = Section.Split('.').Select(Normalized).ToHashSet();
            return at < 0 ? Normalized(path) == Normalized(Path) : 2 * keys.Take(at).Count(sections.Contains) >= at;
        }

        private static string Normalized(string key) =>
            string.Concat(key.Where(char.IsLetterOrDigit)).ToLowerInvariant();
    }
}
