using System.Globalization;
using System.Text.RegularExpressions;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Dynamo.Actors.Settings;
using Dynamo.Hosting.Hocon;
using Dynamo.Protocol;

namespace Dynamo.Hosting;

/// <summary>
/// Compares each given setting with its default. Warns of lines that cannot mean what was intended, and rewrites the
/// valid HOCON values that Akka.NET cannot read: yes, no and fractional sizes.
/// </summary>
internal sealed partial class SettingsReview
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    private static readonly Dictionary<string, HoconValue> Defaults = new[]
    {
        DynamoSettings.Reference, WireConfig.Fallback, ConfigurationFactory.Default(),
        WireConfig.LoadRemoteDefaults(),
    }.SelectMany(config => Leaves("", config.Root)).DistinctBy(leaf => leaf.Path).ToDictionary();

    private readonly IReadOnlySet<string> _variables;

    public SettingsReview(HoconDocument given)
    {
        _variables = given.Variables;
        Config = (given with { Root = (Section)Review("", given.Root) }).ToConfig();
    }

    public Config Config { get; }

    public List<string> Warnings { get; } = [];

    /// <summary>One HOCON line for each setting of the node, and for each Akka.NET setting that was changed.</summary>
    public static IEnumerable<string> Describe(Config config) =>
        from leaf in Leaves("", config.Root)
        where Defaults.ContainsKey(leaf.Path)
        let value = Show(leaf.Value)
        where IsOwn(leaf.Path) || value != Show(Defaults[leaf.Path])
        let line = $"{leaf.Path} = {value}"
        orderby leaf.Path
        select value != "\"\"" && Secret().IsMatch(line) ? $"# {leaf.Path} is set (hidden)" : line;

    private HoconNode Review(string path, HoconNode value)
    {
        if (Defaults.TryGetValue(path, out var usual))
        {
            if (value is Scalar scalar) return scalar with { Text = Review(path, scalar, usual.GetString() ?? "") };
            if (usual.IsString() || value is Section)
                Warn(value, $"{path} is ignored: expected {(usual.IsString() ? "a single value" : "a list")}");
        }
        else if (_variables.Contains(path) && !IsOwn($"{path}.")) return value;
        else if (value is Section section)
            return section with { Fields = [.. section.Fields.Select(f => (f.Key, Review(Join(path, f.Key), f.Value)))] };
        // DynamoSettings rejects unknown keys in the node's own sections.
        else if (!IsOwn(path)) WarnOfUnknown(path, value);
        return value;
    }

    private string Review(string path, Scalar value, string usual)
    {
        var text = value.Text.Trim();
        if (text.Any(char.IsControl) && !Secret().IsMatch(path))
            Warn(value, $"{path} contains a control character: write a backslash as '\\\\', or use '/' in paths");
        if (text.Contains('\uFFFD')) Warn(value, $"{path} contains invalid UTF-8: save the file as UTF-8");
        if (text is ['\'' or '‘' or '“' or '„', .., '\'' or '’' or '”' or '“'])
            Warn(value, $"{path} includes its quotes: only \" delimits a string");
        if (Duration().IsMatch(usual) && double.TryParse(text, CultureInfo.InvariantCulture, out var ms) && ms > 0)
            Warn(value, $"{path} = {text} has no unit and means {text}ms: write {text}ms or {text}s");
        if (usual is "on" or "off" or "true" or "false")
        {
            if (text is "on" or "true" or "yes") return "on";
            if (text is "off" or "false" or "no") return "off";
            if (IsOwn(path) && text != "off-for-windows") Warn(value, $"{path} = '{text}': expected on or off");
        }
        if (!SizePath().IsMatch(path) || FractionalSize().Match(text) is not { Success: true } size) return value.Text;
        var unit = ConfigurationFactory.ParseString($"unit = 1{size.Groups["unit"]}").GetByteSize("unit")!.Value;
        return $"{decimal.Truncate(decimal.Parse(size.Groups["number"].Value, CultureInfo.InvariantCulture) * unit)}";
    }

    // Under akka, users name their own dispatchers and serializers, so only a near miss is suspect.
    private void WarnOfUnknown(string path, HoconNode value)
    {
        const int maxWarnings = 50, maxTypos = 2;
        if (Warnings.Count >= maxWarnings) return;
        var plain = path.Replace("\"", "", StringComparison.Ordinal).ToLowerInvariant();
        var likely = Defaults.Keys.FirstOrDefault(known => IsSuffix(known, plain) || IsSuffix(plain, known))
            ?? Defaults.Keys.Where(known => Math.Abs(known.Length - plain.Length) <= maxTypos)
                .Select(known => (Path: known, Typos: Spelling.Distance(known, plain)))
                .Where(near => near.Typos <= maxTypos).OrderBy(near => near.Typos).FirstOrDefault().Path;
        if (likely is not null) Warn(value, $"{path} is not a setting: did you mean {likely}?");
        else if (!path.StartsWith("akka.", StringComparison.Ordinal)) Warn(value, $"{path} is not a setting");

        static bool IsSuffix(string whole, string end) => whole.EndsWith($".{end}", StringComparison.Ordinal);
    }

    private void Warn(HoconNode at, string message) => Warnings.Add(PlainText.Of($"{at.Origin}: {message}"));

    private static bool IsOwn(string path) =>
        path.StartsWith("dynamo.", StringComparison.Ordinal) || path.StartsWith($"{Tcp}.", StringComparison.Ordinal);

    private static IEnumerable<(string Path, HoconValue Value)> Leaves(string path, HoconValue value) => value.IsObject()
        ? value.GetObject().Items.SelectMany(item => Leaves(Join(path, item.Key), item.Value)) : [(path, value)];

    private static string Join(string path, string key) =>
        (path.Length == 0 ? "" : $"{path}.") + (key.Length == 0 || key.Contains('.') ? $"\"{key}\"" : key);

    private static string Show(HoconValue value) => value.IsString()
        ? HoconDocument.Quote(value.GetString() ?? "") : $"[{string.Join(", ", value.GetArray().Select(Show))}]";

    [GeneratedRegex(@"^(never|[0-9.]+ ?(ms|s|m|h|d))$", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Duration();

    [GeneratedRegex(@"(-bytes|-size|\.memory|\.rate)$", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex SizePath();

    [GeneratedRegex(
        @"^(?<number>[0-9]{1,12}\.[0-9]{1,12})\s*"
        + "(?<unit>[kmgt]|[KMGT](?:iB?)?|[kMGT]B|(?:kilo|kibi|mega|mebi|giga|gibi)bytes?)$",
        RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex FractionalSize();

    // Also a URL with credentials or a query.
    [GeneratedRegex(@"^\S*(secret|password)|://.*[@?]", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex Secret();
}
