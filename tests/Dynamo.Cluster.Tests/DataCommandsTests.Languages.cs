using System.Runtime.CompilerServices;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>The programs of samples/python-and-node.md, on the shared cluster.</summary>
public sealed partial class DataCommandsTests
{
    [PythonFact]
    public Task The_Python_client_does_what_the_manual_says() => RunTourAsync("python", "python3", "python/dynamo.py");

    [NodeJsFact]
    public Task The_Node_client_does_what_the_manual_says() => RunTourAsync("js", "node", "node/dynamo.mjs");

    [PythonFact]
    public Task The_Python_client_keeps_the_numbers_that_an_update_leaves() => UpdateAsync("python3", "python/dynamo.py", """
        import copy, statistics, sys
        from dynamo import Bucket
        users = Bucket([sys.argv[1]], sys.argv[2])
        users.update("..", lambda siblings: {**copy.deepcopy(siblings[0]), "visits": siblings[0]["visits"] + 1})
        users.put("mean", statistics.mean(users.get("..")[0]["x"]))
        assert users.get("mean") == [1.5]
        """);

    [NodeJsFact]
    public Task The_Node_client_keeps_the_numbers_that_an_update_leaves() => UpdateAsync("node", "node/dynamo.mjs", """
        import { Bucket } from './dynamo.mjs';
        const users = new Bucket([process.argv[2]], process.argv[3]);
        await users.update('..', ([user]) => ({ ...user, visits: user.visits + 1 }));
        """);

    private async Task UpdateAsync(string interpreter, string client, string program, [CallerFilePath] string here = "")
    {
        const string Numbers = """
            "ids":[1886567530496512347,1886567530496512348],"rate":0.123456789012345678901,"price":19.90,"mass":1e400,
            "n":[1,2],"x":[1.0,2.0],"share":0.9999999999999999999999999999
            """;
        var (root, node) = (Path.GetFullPath($"{here}/../../.."), await nodes.Cli.HttpAsync());
        var file = Path.Combine(nodes.Cli.Folder, $"update{Path.GetExtension(client)}");
        await File.WriteAllTextAsync(file, program);

        var ran = await nodes.Cli.PasteAsync($$"""
            dynamo() { '{{nodes.Cli.Program}}' "$@" --bucket numbers_{{interpreter}} --timeout 30s; }
            dynamo put .. '{{{Numbers}},"visits":0}' >&2
            cp '{{root}}/samples/{{client}}' .
            no_proxy='*' {{interpreter}} '{{file}}' {{node}} numbers_{{interpreter}}
            dynamo get .. | tr -d ' \n'
            """);

        Assert.True(ran.Status == 0, ran.Errors);
        Assert.Equal($$"""{{{Numbers.ReplaceLineEndings("")}},"visits":1}""", ran.Output);
    }

    private async Task RunTourAsync(string language, string interpreter, string client, [CallerFilePath] string here = "")
    {
        var (root, node) = (Path.GetFullPath($"{here}/../../.."), await nodes.Cli.HttpAsync());
        // Nothing listens at the first address, so the client must fail over. Each language has its own bucket.
        var page = (await File.ReadAllTextAsync($"{root}/samples/python-and-node.md"))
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
