using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Dynamo.Cli.Tests;

/// <summary>
/// Generates THIRD-PARTY-NOTICES.txt from the programs' lock files and their restored packages. In ops/packaging,
/// notices/PACKAGE.txt adds what a package omits, such as the libraries linked into it, and licenses/ has the texts.
/// </summary>
internal sealed partial class ThirdPartyNotices(string root)
{
    private const string Preface = """
        AkkaDynamo's programs contain the software listed here. The licence texts follow the list.
        This file is generated from the lock files: DYNAMO_WRITE_DOCS=1 dotnet test tests/Dynamo.Cli.Tests -c Release

        The executables contain .NET's application host. A self-contained build also contains the .NET runtime, whose
        notices are in the folders named licenses.
        Copyright (c) .NET Foundation and Contributors
        Licence: MIT
        """;

    private static readonly string[] Programs = ["Dynamo.Cli", "Dynamo.Host"];

    public string Generate()
    {
        Package[] packages = [.. Programs.SelectMany(PackagesOf).Distinct().Where(package => package.IsShipped)
            .OrderBy(package => $"{package.Id} {package.Version}", StringComparer.OrdinalIgnoreCase)];
        Assert.All(Directory.GetFiles(At("ops/packaging/notices")), file =>
            Assert.Contains(Path.GetFileNameWithoutExtension(file), packages.Select(package => package.Id)));

        var list = string.Join("\n\n", packages.Select(EntryOf).Prepend(Preface));
        var licences = LicenceLine().Matches(list).Select(line => line.Groups[1].Value).Distinct()
            .Order(StringComparer.Ordinal).Select(name => Section(name, LicenceText(name)));
        var included = packages.SelectMany(package => package.NoticeFiles.Select(file => (package.Id, Text: Read(file))))
            .GroupBy(notice => notice.Text, notice => $"From {notice.Id}")
            .Select(same => Section(string.Join('\n', same.Distinct()), same.Key));
        return string.Join("\n\n", [list, .. licences, .. included]) + "\n";
    }

    private IEnumerable<Package> PackagesOf(string program)
    {
        var caches = Json("obj/project.assets.json")["packageFolders"]!.AsObject().Select(cache => cache.Key);
        foreach (var (id, entry) in Json("packages.lock.json")["dependencies"]![0]!.AsObject())
        {
            if ((string?)entry!["resolved"] is not { } version) continue;
            var folders = caches.Select(cache => Path.Combine(cache, id.ToLowerInvariant(), version));
            yield return new(id, version, folders.First(Directory.Exists));
        }

        JsonNode Json(string file) => JsonNode.Parse(File.ReadAllText(At($"{program}/{file}")))!;
    }

    private string EntryOf(Package package)
    {
        var spec = XDocument.Load(Directory.GetFiles(package.Folder, "*.nuspec").Single());
        var addition = $"ops/packaging/notices/{package.Id}.txt";
        var licence = Field("license");
        Assert.True(licence is not null || File.Exists(At(addition)), $"{package.Id} names no licence: write {addition}");
        string?[] lines =
        [
            $"Authors: {Field("authors")!.Value}",
            Field("copyright")?.Value,
            licence is null ? null
                : licence.Attribute("type")!.Value == "file" ? Read(Path.Combine(package.Folder, licence.Value))
                : $"Licence: {(licence.Value.Split(" OR ").Contains("Apache-2.0") ? "Apache-2.0" : licence.Value)}",
            File.Exists(At(addition)) ? $"\n{Read(At(addition))}" : null,
        ];
        return $"---- {package.Id} {package.Version}\n{string.Join('\n', lines.OfType<string>())}";

        XElement? Field(string name) => spec.Descendants().FirstOrDefault(element => element.Name.LocalName == name);
    }

    private string LicenceText(string name)
    {
        var file = name == "Apache-2.0" ? "LICENSE" : $"ops/packaging/licenses/{name}.txt";
        Assert.True(File.Exists(At(file)), $"{name} is a new licence: if its terms are acceptable, add {file}");
        return Read(At(file));
    }

    private string At(string path) => Path.Combine(root, path);

    private static string Section(string title, string text) => $"{new string('=', 80)}\n{title}\n\n{text}";

    private static string Read(string file) =>
        string.Join('\n', File.ReadLines(file).Select(line => line.TrimEnd())).Trim('\n');

    [GeneratedRegex("^Licence: (.+)$", RegexOptions.Multiline)]
    private static partial Regex LicenceLine();

    [GeneratedRegex("licen[cs]e|notice|copying", RegexOptions.IgnoreCase)]
    private static partial Regex NoticeName();

    private sealed record Package(string Id, string Version, string Folder)
    {
        /// <summary>False for analyzers and metapackages.</summary>
        public bool IsShipped => Directory.GetDirectories(Folder).Any(part => Path.GetFileName(part) is "lib" or "runtimes"
            && FilesIn(part).Any(file => Path.GetFileName(file) != "_._"));

        public IEnumerable<string> NoticeFiles =>
            FilesIn(Folder).Where(file => NoticeName().IsMatch(Path.GetFileName(file))).Order(StringComparer.Ordinal);

        private static string[] FilesIn(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories);
    }
}
