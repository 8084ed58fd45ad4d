using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace Dynamo.Actors.Settings;

/// <summary>Reads and checks keys below one path; throws a <see cref="SettingsException"/> that names key, value and range.</summary>
internal sealed class SettingsReader(Config config, string path)
{
    public SettingsReader Section(string name) => new(config, $"{path}.{name}");

    public string Text(string key) => config.GetString($"{path}.{key}", "");

    public IReadOnlyList<string> TextList(string key)
    {
        try
        {
            // A plain string must not be read as an empty list.
            if (config.GetValue($"{path}.{key}").IsString()) throw Refused(key, "a list in [ ]");
            return [.. config.GetStringList($"{path}.{key}")];
        }
        catch (Exception e) when (e is not SettingsException)
        {
            throw Refused(key, "a list in [ ]");
        }
    }

    public int Number(string key, int min, int max) =>
        (int)Checked(key, () => config.GetLong($"{path}.{key}", 0), value => value >= min && value <= max, $"a whole number from {min} to {max}");

    /// <returns>Null: the value is auto.</returns>
    public int? NumberOrAuto(string key, int min, int max) => Text(key) == "auto" ? null : Number(key, min, max);

    public double Fraction(string key, double min, double max) =>
        Checked(key, () => config.GetDouble($"{path}.{key}", 0), value => value >= min && value <= max, $"a number from {min} to {max}");

    public int Size(string key, int min, int max) => (int)LongSize(key, min, max);

    public long LongSize(string key, long min, long max) =>
        Checked(key, () => config.GetByteSize($"{path}.{key}") ?? -1, value => value >= min && value <= max, $"a size from {min} to {max} bytes");

    public TimeSpan Duration(string key, TimeSpan min, TimeSpan max) =>
        Checked(key, () => config.GetTimeSpan($"{path}.{key}", null, false), value => value >= min && value <= max, $"a duration from {InWords(min)} to {InWords(max)}");

    public T OneOf<T>(string key, params (string Name, T Value)[] choices)
    {
        var text = Text(key);
        foreach (var (name, value) in choices)
            if (name == text) return value;
        throw Refused(key, string.Join(" or ", choices.Select(c => c.Name)));
    }

    public SettingsException Refused(string key, string allowed) => new($"{path}.{key} = {Shown(key)}: expected {allowed}".ReplaceLineEndings("\\n"));

    /// <summary>Fails on the first key that the reference does not have: a typo must not silently leave the default in place.</summary>
    /// <param name="known">References of one section, which complete each other.</param>
    /// <param name="free">A section whose keys are the user's own names.</param>
    public static void RefuseUnknown(HoconObject given, IReadOnlyList<HoconObject> known, string path, string free = "")
    {
        foreach (var (key, value) in given.Items)
        {
            var here = $"{path}.{key}";
            if (here == free) continue;
            var references = known.Where(k => k.Items.ContainsKey(key)).Select(k => k.Items[key]).ToArray();
            if (references.Length == 0) throw new SettingsException($"{here} is not a setting: {Suggest(key, known.SelectMany(k => k.Items.Keys).Distinct())}");
            var sections = references.Where(r => r.IsObject()).Select(r => r.GetObject()).ToArray();
            if (sections.Length > 0 && value.IsObject()) RefuseUnknown(value.GetObject(), sections, here, free);
            else if (sections.Length > 0) throw new SettingsException($"{here} is a section: expected {here} {{ … }}");
        }
    }

    private static string Suggest(string key, IEnumerable<string> known)
    {
        var nearest = known.MinBy(k => Spelling.Distance(k, key));
        return nearest is not null && Spelling.Distance(nearest, key) <= 3 ? $"did you mean '{nearest}'?" : $"expected one of {string.Join(", ", known.Order())}";
    }

    private T Checked<T>(string key, Func<T> read, Func<T, bool> isAllowed, string allowed)
    {
        T value;
        try
        {
            value = read();
        }
        catch (Exception)
        {
            throw Refused(key, allowed);
        }
        return isAllowed(value) ? value : throw Refused(key, allowed);
    }

    private string Shown(string key)
    {
        try
        {
            var value = config.GetValue($"{path}.{key}");
            return value.IsArray() ? $"[{string.Join(", ", value.GetArray().Select(item => $"'{item.GetString()}'"))}]" : $"'{Text(key)}'";
        }
        catch (Exception)
        {
            return "(not a plain value)";
        }
    }

    private static string InWords(TimeSpan t) => t.TotalSeconds < 1 ? $"{t.TotalMilliseconds}ms" : $"{t.TotalSeconds}s";
}
