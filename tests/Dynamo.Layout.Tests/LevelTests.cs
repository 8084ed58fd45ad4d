using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Dynamo.Tests.Support;

namespace Dynamo.Layout.Tests;

/// <summary>Every test runs in .ci/run or in .ci/soak.</summary>
public sealed class LevelTests
{
    private const string QuickFilter = "tests/quick.slnf";
    private static readonly string[] Levels = ["Quick", "Gate", "Soak"];
    private static readonly string Gate = File.ReadAllText(Repository.At(".ci/run"));
    private static readonly string Soak = File.ReadAllText(Repository.At(".ci/soak"));

    [Fact]
    public void Exactly_one_level_selects_a_test_whatever_its_traits_and_its_project()
    {
        var targets = XDocument.Load(Repository.At("tests/Levels.targets"));
        foreach (var byDefault in Levels)
        {
            for (var bits = 0; bits < 1 << Levels.Length; bits++)
            {
                string[] traits = [.. Levels.Where((_, bit) => (bits >> bit & 1) == 1)];
                Assert.Equal([traits.LastOrDefault(byDefault)], Levels.Where(level => Selects(FilterOf(level, byDefault), traits)));
            }
        }

        string FilterOf(string level, string byDefault) =>
            targets.Descendants("LevelFilter").Single(filter => filter.Attribute("Condition")!.Value == $"'$(TestLevel)' == '{level}'")
                .Value + (level == byDefault ? targets.Descendants("OrUnmarked").Single().Value : "");

        static bool Selects(string filter, string[] traits) => filter.Split('|').Any(all => all.Split('&').All(term =>
            traits.Contains(term.Split('=')[1]) == term.StartsWith("Level=", StringComparison.Ordinal)));
    }

    [Fact]
    public void Each_level_is_spelled_as_the_scripts_search_for_it_and_stands_in_a_test_project()
    {
        var marks = (
            from file in Directory.EnumerateFiles(Repository.At("tests"), "*.cs*", SearchOption.AllDirectories)
            let path = Path.GetRelativePath(Repository.At("tests"), file).Split(Path.DirectorySeparatorChar)
            where !path.Contains("obj") && !path.Contains("bin") && path[^1] != "LevelTests.cs"
            from mark in Regex.Matches(File.ReadAllText(file), """Trait\(\s*"[Ll]evel"[^)]*\)|<DefaultTestLevel[^<]*<""")
            select (Project: path[0], Text: mark.Value)).ToArray();

        Assert.NotEmpty(marks);
        Assert.All(marks, mark =>
        {
            Assert.Contains($"tests/{mark.Project}/{mark.Project}.csproj", Repository.ProjectFiles);
            Assert.Contains(Levels, level => mark.Text == $"Trait(\"Level\", \"{level}\")" || mark.Text == $"<DefaultTestLevel>{level}<");
        });
    }

    [LinuxFact]
    public void The_scripts_run_each_level_of_each_project()
    {
        var calls = DryRun(".ci/run").Concat(DryRun(".ci/soak")).ToArray();

        Assert.Contains($"Quick test {QuickFilter}", calls);
        Assert.Contains($"dotnet test {QuickFilter} -c Release", File.ReadAllText(Repository.At("README.md")));
        foreach (var project in Directory.GetDirectories(Repository.At("tests"), "Dynamo.*"))
        {
            var text = TextOf(project);
            foreach (var level in Levels[1..].Where(level => Regex.IsMatch(text, $"Level(\", \"|>){level}")))
                Assert.Contains($"{level} test tests/{Path.GetFileName(project)}", calls);
        }
    }

    [Fact]
    public void The_quick_filter_lists_exactly_the_projects_with_quick_tests()
    {
        var expected =
            from file in Repository.ProjectFiles
            where file.StartsWith("tests/", StringComparison.Ordinal)
            let text = TextOf(Repository.At(Path.GetDirectoryName(file)!))
            where !Regex.IsMatch(text, "<DefaultTestLevel>(Gate|Soak)") || Regex.IsMatch(text, "Level\", \"Quick")
            select file;
        var listed = JsonNode.Parse(File.ReadAllText(Repository.At(QuickFilter)))!["solution"]!["projects"]!.AsArray();

        Assert.Equal(expected.Order(), listed.Select(file => $"{file}".Replace('\\', '/')).Order());
    }

    [Fact]
    public void The_scripts_run_each_test_that_is_a_script() => Assert.All(
        from folder in (string[])["tests/Platforms", "tests/TypeScript"]
        from file in Directory.GetFiles(Repository.At(folder))
        where !Path.HasExtension(file)
        select $"{folder}/{Path.GetFileName(file)}",
        script => Assert.Contains(script, Gate + Soak, StringComparison.Ordinal));

    private static string TextOf(string project) => string.Concat(
        Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories)
            .Concat(Directory.EnumerateFiles(project, "*.csproj")).Select(File.ReadAllText));

    // Runs a script with functions in place of the programs, and returns the level and the project of each test run.
    private static string[] DryRun(string script)
    {
        const string Stubs = """
            source .ci/common.sh
            .() { :; }; finish() { :; }; lane() { "$@"; }; part() { "${@:2}"; }
            for name in sdk as_root install_tools install_packages tests/Versions/programs tests/TypeScript/run; do
              eval "$name() { :; }"
            done
            dotnet() { echo "${DYNAMO_TESTS:-} $1 ${2:-}"; }
            source "$0"
            """;
        using var bash = Process.Start(new ProcessStartInfo("bash", ["-c", Stubs, script])
        {
            WorkingDirectory = Repository.At(""),
            RedirectStandardOutput = true,
            UseShellExecute = false,
        })!;
        return bash.StandardOutput.ReadToEnd().Split('\n');
    }
}
