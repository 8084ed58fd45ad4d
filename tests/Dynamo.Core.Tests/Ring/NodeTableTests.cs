using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Ring;

public sealed class NodeTableTests
{
    [Fact]
    public void It_finds_what_a_dictionary_finds_whichever_names_it_remembers() => Seeds.Run(100, random =>
    {
        var (table, expected) = (new NodeTable<string>(), new Dictionary<NodeId, string>());
        // Each name is here twice, as in two rings.
        NodeId[] nodes = [.. Enumerable.Range(0, 12).Select(i => new NodeId($"n{i % 6}"))];
        for (var step = 0; step < 200; step++)
        {
            var node = nodes[random.Next(nodes.Length)];
            Assert.Equal(expected.GetValueOrDefault(node), table.Find(node));
            if (random.Next(4) > 0) continue;
            if (expected.Remove(node)) table.Remove(node);
            else expected[node] = table.Add(node, $"step {step}");
        }
        Assert.Equal(expected.Values.Order(), table.Values.Order());
    });
}
