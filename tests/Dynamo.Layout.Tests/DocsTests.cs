using System.Text.RegularExpressions;

namespace Dynamo.Layout.Tests;

/// <summary>The documents agree with the files that they speak of.</summary>
public sealed partial class DocsTests
{
    public static TheoryData<string> Pages => [.. Repository.Pages];

    /// <summary>After a change of these files, DYNAMO_WRITE_DOCS=1 makes this test write the page anew.</summary>
    [Fact]
    public void The_configuration_page_is_that_of_the_defaults()
    {
        string[] defaults = ["hocon/reference.conf", "hocon/wire.conf", "hocon/client.conf"];
        var page = ConfigurationPage.Of(defaults.Select(file => File.ReadLines(Repository.At(file))));
        if (Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1") File.WriteAllText(Repository.At("docs/reference/configuration.md"), page);
        Assert.Equal(page, File.ReadAllText(Repository.At("docs/reference/configuration.md")));
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public void Links_lead_to_files_and_headings(string page)
    {
        var folder = Path.GetDirectoryName(page)!;
        foreach (var link in Link().Matches(File.ReadAllText(Repository.At(page))).Select(m => m.Groups[1].Value).Where(l => !l.Contains("://", StringComparison.Ordinal)))
        {
            var (file, anchor) = link.Split('#') is [var name, var heading] ? (name, heading) : (link, "");
            var target = file.Length == 0 ? page : Path.Combine(folder, file);
            Assert.True(Path.Exists(Repository.At(target)), $"{page} links to {link}, which is not there");
            if (anchor.Length > 0) Assert.Contains(anchor, File.ReadLines(Repository.At(target)).Where(l => l.StartsWith('#')).Select(AnchorOf));
        }
    }

    [Fact]
    public void The_tests_that_documents_name_are_there()
    {
        var tests = Directory.EnumerateFiles(Repository.At("tests"), "*Tests.cs", SearchOption.AllDirectories).Select(Path.GetFileNameWithoutExtension).ToHashSet();
        Assert.DoesNotContain(Repository.Pages.SelectMany(TestsNamedIn), name => !tests.Contains(name));
    }

    [Fact]
    public void Pages_for_users_name_no_test_classes()
    {
        var pages = Repository.Pages.Where(page => page != "CONTRIBUTING.md" && FolderOf(page) is not ("internals" or "decisions"));
        Assert.All(pages, page => Assert.Empty(TestsNamedIn(page)));
    }

    [Fact]
    public void The_index_links_to_every_page()
    {
        var index = File.ReadAllText(Repository.At("docs/README.md"));
        var links = Repository.Pages.Where(page => page.StartsWith("docs", StringComparison.Ordinal) && FolderOf(page) != "decisions")
            .Select(page => Path.GetRelativePath("docs", page).Replace('\\', '/')).Except(["README.md"]);
        Assert.All(links, link => Assert.Contains($"({link})", index, StringComparison.Ordinal));
    }

    [Fact]
    public void The_pages_that_code_names_are_there()
    {
        var named = Repository.Projects.SelectMany(Repository.SourcesOf).SelectMany(source => PagePath().Matches(source.Text));
        Assert.DoesNotContain(named.Select(match => match.Value), page => !File.Exists(Repository.At(page)));
    }

    [Fact]
    public void The_monitoring_page_explains_every_alert()
    {
        var page = File.ReadAllText(Repository.At("docs/operate/monitoring.md"));
        var alerts = File.ReadLines(Repository.At("ops/prometheus/alerts.yml")).SelectMany(line => line.Split("- alert: ").Skip(1));
        Assert.All(alerts, alert => Assert.Contains(alert, page, StringComparison.Ordinal));
    }

    [Fact]
    public void Troubleshooting_quotes_messages_that_exist()
    {
        var code = string.Concat(Directory.EnumerateDirectories(Repository.At("."), "Dynamo.*")
            .SelectMany(project => Directory.EnumerateFiles(project, "*.cs", SearchOption.AllDirectories))
            .Select(File.ReadAllText));
        var quoted = File.ReadLines(Repository.At("docs/operate/troubleshooting.md")).Where(line => line.StartsWith('|'))
            .SelectMany(row => row.Split('|')[1].Split('`').Where((_, i) => i % 2 == 1))
            .SelectMany(message => message.Split('…', StringSplitOptions.TrimEntries)).ToArray();
        Assert.NotEmpty(quoted);
        Assert.DoesNotContain(quoted, text => !code.Contains(text, StringComparison.Ordinal));
    }

    private static IEnumerable<string> TestsNamedIn(string page) =>
        TestClass().Matches(File.ReadAllText(Repository.At(page))).Select(m => m.Value);

    private static string? FolderOf(string page) => Path.GetFileName(Path.GetDirectoryName(page));

    // As GitHub makes them.
    private static string AnchorOf(string heading) =>
        string.Concat(heading.TrimStart('#').Trim().ToLowerInvariant().Where(c => char.IsLetterOrDigit(c) || c is ' ' or '-' or '_')).Replace(' ', '-');

    // Not the projects: tests/Dynamo.Core.Tests.
    [GeneratedRegex(@"\b[A-Z][A-Za-z]+Tests\b")]
    private static partial Regex TestClass();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\bdocs/[\w/-]+\.md")]
    private static partial Regex PagePath();
}
