using System.Text;

namespace Dynamo.Hosting.Tests;

/// <summary>Configuration files as editors save them.</summary>
public sealed class ConfigEncodingTests : IDisposable
{
    private const string Node = "# A node\ndynamo.node.name = n1\nakka.remote.dot-netty.tcp.hostname = localhost\n";
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void A_comment_ends_at_a_CR_line_end() =>
        Assert.Equal("n1", Load(Node.Replace('\n', '\r'), "utf-8").Settings.Node.Id.Name);

    [Fact]
    public void UTF_16_without_a_BOM_is_refused() => Assert.Equal(
        $"{_file}:1:2: unexpected NUL character: save the file as UTF-8",
        Assert.Throws<BadConfigException>(() => Load(Node, "utf-16")).Message);

    [Theory]
    [InlineData("/données", "latin1", "contains invalid UTF-8: save the file as UTF-8")]
    [InlineData("“/data”", "utf-8", "includes its quotes: only \" delimits a string")]
    [InlineData("'/data'", "utf-8", "includes its quotes: only \" delimits a string")]
    public void A_misread_value_gets_a_warning(string value, string encoding, string warning) => Assert.Equal(
        [$"{_file}:4:27: dynamo.storage.data-dir {warning}"],
        Load($"{Node}dynamo.storage.data-dir = {value}", encoding).Warnings);

    private NodeConfig Load(string text, string encoding)
    {
        File.WriteAllBytes(_file, Encoding.GetEncoding(encoding).GetBytes(text));
        return NodeConfig.Load(_file);
    }
}
