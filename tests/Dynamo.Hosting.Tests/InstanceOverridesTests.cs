namespace Dynamo.Hosting.Tests;

public sealed class InstanceOverridesTests : IDisposable
{
    private const string Instance = """
        NODE = db1-01, PORT = 7101
        dynamo { node.name = ${NODE} }
        akka.remote.dot-netty.tcp.port = ${PORT}
        include "machine.conf"
        """;

    private readonly Folder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("dynamo.node.name = db1", "dynamo.node.name overrides ${NODE}", "NODE=db1")]
    [InlineData("akka.remote { dot-netty.tcp { port = 7100 } }", "tcp.port overrides ${PORT}", "PORT=7100")]
    public void A_fixed_name_or_port_in_the_shared_file_is_warned_of(string machine, string words, string cure)
    {
        var warning = Assert.Single(Load(machine).Warnings, text => text.Contains(words, StringComparison.Ordinal));

        Assert.Contains("machine.conf:1:", warning, StringComparison.Ordinal);
        Assert.Contains(cure, warning, StringComparison.Ordinal);
    }

    [Fact]
    public void The_shared_file_still_wins() => Assert.Equal("db1", Load("dynamo.node.name = db1").Settings.Node.Id.Name);

    [Theory]
    [InlineData("dynamo.node.zone = rack-a")]
    [InlineData("dynamo.node.name = shop-${NODE}")]
    public void Other_lines_are_not(string machine) =>
        Assert.DoesNotContain(Load(machine).Warnings, text => text.Contains("overrides", StringComparison.Ordinal));

    [Fact]
    public void A_node_may_override_the_variable_of_a_file_that_it_includes()
    {
        _folder.Write("base.conf", "dynamo.node.name = ${NAME}");

        var config = NodeConfig.Load(_folder.Write("n1.conf", "include \"base.conf\"\ndynamo.node.name = n1"));

        Assert.Empty(config.Warnings);
    }

    private NodeConfig Load(string machine)
    {
        _folder.Write("machine.conf", machine);
        return NodeConfig.Load(_folder.Write("instance.conf", Instance));
    }
}
