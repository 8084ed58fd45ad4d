using System.Text;
using Dynamo.Cli.Feed;
using Dynamo.Cli.Shared;
using Dynamo.Tests.Support;

namespace Dynamo.Cli.Tests;

public sealed class CursorFileTests : IDisposable
{
    private readonly TempFolder _folder = new();

    private string Path => _folder.At("cursor");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_saved_cursor_is_read_back_and_leaves_no_other_file()
    {
        File.WriteAllText($"{Path}.partial", "left by a killed run");
        var file = CursorFile.Open(Path);
        Assert.Null(file.Cursor);
        Assert.Empty(Directory.GetFiles(_folder.Path));
        file.Save("AQ-a-long-one");
        file.Save("AQ_b");
        Assert.Equal("AQ_b", CursorFile.Open(Path).Cursor);
        Assert.Equal([Path], Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData("utf-8", "AQID")]
    [InlineData("utf-8", "\uFEFFAQID\r\n")]
    [InlineData("utf-16", "\uFEFFAQID\r\n")]
    [InlineData("utf-8", "\n AQID \n\n")]
    public void A_cursor_is_read_as_editors_and_shells_save_it(string encoding, string text)
    {
        File.WriteAllBytes(Path, Encoding.GetEncoding(encoding).GetBytes(text));
        Assert.Equal("AQID", CursorFile.Open(Path).Cursor);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\n")]
    public void An_empty_file_does_not_restart_the_feed(string text)
    {
        File.WriteAllText(Path, text);
        Assert.Contains("is empty", Assert.Throws<UsageException>(() => CursorFile.Open(Path)).Message);
    }

    [Fact]
    public void A_path_that_cannot_be_written_is_refused_at_the_start() => Assert.All(
        ["", "-", "--json", _folder.Path, _folder.At("missing", "cursor")],
        path => Assert.Throws<UsageException>(() => CursorFile.Open(path)));

    [LinuxFact]
    public void A_link_stays_a_link()
    {
        var link = File.CreateSymbolicLink(_folder.At("link"), "cursor").FullName;
        CursorFile.Open(link).Save("AQID");
        Assert.Equal(("AQID\n", "cursor"), (File.ReadAllText(Path), new FileInfo(link).LinkTarget));
        Assert.Equal("AQID", CursorFile.Open(link).Cursor);
    }
}
