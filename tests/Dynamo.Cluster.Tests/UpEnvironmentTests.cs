using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>`dynamo up` in a shell whose variables are for another cluster.</summary>
[Collection(Crowd.Nodes)]
public sealed class UpEnvironmentTests : IDisposable
{
    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [LinuxFact]
    public async Task TLS_variables_are_refused_before_anything_is_written()
    {
        var outcome = await UpAsync("DYNAMO_TLS_CERTIFICATE=ops.p12");
        const string error = "dynamo: the cluster in .dynamo has no TLS: unset the DYNAMO_TLS_* variables\n";
        Assert.Equal(new Outcome(3, "", error), outcome);
        Assert.Empty(Directory.GetFileSystemEntries(_dynamo.Folder));
    }

    [LinuxFact]
    public async Task Suggested_commands_name_the_local_cluster()
    {
        var outcome = await UpAsync($"DYNAMO_CONTACT=127.0.0.1:{Cli.FreePorts(1)}");
        Assert.Contains("'dynamo put cart:1 apple --dir .dynamo'", outcome.Output, StringComparison.Ordinal);
    }

    private Task<Outcome> UpAsync(string variable) =>
        _dynamo.PasteAsync($"{variable} \"{_dynamo.Program}\" up --nodes 1 --port {Cli.FreePorts(1)} --detach");
}
