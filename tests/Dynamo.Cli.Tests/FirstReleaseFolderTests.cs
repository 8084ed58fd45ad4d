using Dynamo.Cli.Local;

namespace Dynamo.Cli.Tests;

public sealed class FirstReleaseFolderTests : IDisposable
{
    private const string Written = """
        # Written by 'dynamo up'. All settings and what they mean: hocon/reference.conf.
        dynamo {
          node.name = "n1"
          cluster {
            name = "local-569d93"
            founders = ["n1", "n2"]
            seeds = ["127.0.0.1:26420", "127.0.0.1:26421"]
          }
          storage {
            engine = memory
            data-dir = "/moved/.dynamo/data/n1"
          }
        }
        akka.remote.dot-netty.tcp {
          hostname = "127.0.0.1"
          port = 26420
        }

        """;

    private readonly ClusterFolder _folder = new(Directory.CreateTempSubdirectory("dynamo-folder-").FullName);

    public void Dispose() => Directory.Delete(_folder.Path, recursive: true);

    [Fact]
    public void An_unedited_file_gives_way_to_the_generated_settings() =>
        Assert.Equal(NodeConfigFile.Own("n1"), AfterUp(Written));

    [Fact]
    public void An_edited_file_is_kept()
    {
        const string edited = Written + "dynamo.node.zone = a";
        Assert.EndsWith(edited, AfterUp(edited));
    }

    private string? AfterUp(string text)
    {
        var cluster = new LocalCluster("local-569d93", "memory", [new LocalNode("n1", "127.0.0.1:26420", 0, 0)]);
        _folder.WriteFile(_folder.ConfigOf("n1"), text);
        NodeFiles.Write(_folder, cluster, cluster.Nodes);
        return _folder.ReadConfigOf("n1");
    }
}
