using System.Text;
using Dynamo.Cli.Bulk;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

public sealed class EmptyExportTests : IDisposable
{
    private const string Header = "bucket,key,value\n";

    private readonly TempFolder _folder = new();

    private string Mine => _folder.At("mine.csv");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_replaced_content_is_kept_once_and_no_kept_file_is_overwritten()
    {
        await File.WriteAllTextAsync(Mine, "first");
        Assert.Equal(_folder.At("replaced-mine.csv"), await ExportAsync(Mine, Header, isEmpty: true));
        Assert.Null(await ExportAsync(Mine, Header, isEmpty: true));
        await File.WriteAllTextAsync(Mine, Header + "second");
        await ExportAsync(Mine, Header, isEmpty: true);

        Assert.Equal([$"mine.csv={Header}", $"replaced-2-mine.csv={Header}second", "replaced-mine.csv=first"], Files());
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("", true)]
    [InlineData("old", false)]
    public async Task Nothing_is_kept_if_the_file_had_no_content_or_the_export_has_keys(string? former, bool isEmpty)
    {
        if (former is not null) await File.WriteAllTextAsync(Mine, former);

        Assert.Null(await ExportAsync(Mine, Header, isEmpty));

        Assert.Equal([$"mine.csv={Header}"], Files());
    }

    [LinuxFact]
    public async Task The_target_of_a_link_is_kept_and_the_link_stays()
    {
        var former = new string('x', 20_000);
        await File.WriteAllTextAsync(Mine, former);
        var link = File.CreateSymbolicLink(_folder.At("link.csv"), "mine.csv").FullName;

        await ExportAsync(link, Header, isEmpty: true);

        Assert.Equal([$"link.csv={Header}", $"mine.csv={Header}", $"replaced-link.csv={former}"], Files());
        Assert.Equal("mine.csv", new FileInfo(link).LinkTarget);
    }

    [LinuxFact]
    public async Task An_export_with_keys_replaces_all_of_a_links_target()
    {
        await File.WriteAllTextAsync(Mine, new string('x', 20_000));
        var link = File.CreateSymbolicLink(_folder.At("link.csv"), "mine.csv").FullName;
        foreach (var export in (string[])[Header + new string('y', 10_000), Header + "y"])
        {
            await ExportAsync(link, export, isEmpty: false);

            Assert.Equal([$"link.csv={export}", $"mine.csv={export}"], Files());
        }
    }

    /// <returns>The path of the kept file.</returns>
    private static async Task<string?> ExportAsync(string path, string text, bool isEmpty)
    {
        var (_, kept) = await ExportFile.WriteAsync(path, async output =>
        {
            foreach (var chunk in Encoding.UTF8.GetBytes(text).Chunk(1000)) await output.WriteAsync(chunk);
        }, isEmpty: () => isEmpty);
        return kept;
    }

    private string[] Files() =>
    [
        .. Directory.GetFiles(Path.GetDirectoryName(Mine)!)
            .Select(file => $"{Path.GetFileName(file)}={File.ReadAllText(file)}").Order(StringComparer.Ordinal),
    ];
}
