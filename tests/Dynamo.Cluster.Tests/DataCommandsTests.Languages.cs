using System.Runtime.CompilerServices;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>The programs of docs/use/python-and-node.md, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [PythonFact]
    public Task The_Python_client_does_what_the_manual_says() => RunTourAsync("python", "python3", "python/dynamo.py");

    [NodeJsFact]
    public Task The_Node_client_does_what_the_manual_says() => RunTourAsync("js", "node", "node/dynamo.mjs");

    private async Task RunTourAsync(string language, string interpreter, string client, [CallerFilePath] string here = "")
    {
        var (root, node) = (Path.GetFullPath($"{here}/../../.."), await nodes.Cli.HttpAsync());
        // Nothing listens at the first address, so the client must fail over. Each language has its own bucket.
        var page = (await File.ReadAllTextAsync($"{root}/docs/use/python-and-node.md"))
            .Replace("127.0.0.1:8100", $"127.0.0.1:{Cli.FreePorts(1)}", StringComparison.Ordinal)
            .Replace("http://127.0.0.1:8101", node, StringComparison.Ordinal)
            .Replace("http://127.0.0.1:8102", node, StringComparison.Ordinal)
            .Replace("pantry", $"pantry_{language}", StringComparison.Ordinal);
        var tour = Path.Combine(nodes.Cli.Folder, $"tour{Path.GetExtension(client)}");
        await File.WriteAllTextAsync(tour, Block(language));

        var ran = await nodes.Cli.PasteAsync($$"""
            dynamo() { '{{nodes.Cli.Program}}' "$@" --timeout 30s >&2; }
            {{Block("sh")}}
            cp '{{root}}/samples/{{client}}' .
            no_proxy='*' {{interpreter}} '{{tour}}'
            """);

        Assert.True(ran.Status == 0, ran.Errors);
        Assert.Equal(Block("text"), ran.Output);

        string Block(string kind) => page.Split($"```{kind}\n")[1].Split("```")[0];
    }
}

public sealed class NodeJsFactAttribute : FactAttribute
{
    public NodeJsFactAttribute()
    {
        if (Installed.Find("node") is null) Skip = "Node.js is not installed";
    }
}
