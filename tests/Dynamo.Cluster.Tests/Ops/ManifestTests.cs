using System.Diagnostics;
using System.Runtime.CompilerServices;
using Dynamo.Tests.Support;
using YamlDotNet.RepresentationModel;

namespace Dynamo.Cluster.Tests.Ops;

/// <summary>Runs the commands of the manifests in ops/, each container in a network namespace of its own.</summary>
public sealed class ManifestTests : IDisposable
{
    private readonly Cli _shell = new();

    public void Dispose() => _shell.Dispose();

    [NamespacesFact]
    public Task Compose_serves_a_client_that_cannot_resolve_container_names()
    {
        foreach (var (name, config) in (YamlMappingNode)Load("docker/compose.yml")["configs"])
            Save($"{name}.conf", config["content"]);
        return RunAsync("compose");
    }

    [NamespacesFact]
    public Task The_stateful_set_serves_another_namespace_and_reuses_a_pod_name()
    {
        Save("pod.sh", Load("kubernetes/statefulset.yaml")["spec"]["template"]["spec"]["containers"][0]["args"][0]);
        return RunAsync("kubernetes");
    }

    // When the script ends, its PID namespace takes all nodes with it.
    private async Task RunAsync(string scenario)
    {
        var path = $"{Path.GetDirectoryName(Programs.Cli)}:{Path.GetDirectoryName(Programs.Host)}";
        var ran = await _shell.PasteAsync(
            $"PATH=\"{path}:$PATH\" timeout -s KILL 280 {NamespacesFactAttribute.Unshare} bash '{Here()}/containers.sh' {scenario}");
        Assert.True(ran.Status == 0, ran.Errors);
    }

    // Each container's volume is a folder in its working directory.
    private void Save(string name, YamlNode text) =>
        File.WriteAllText(Path.Combine(_shell.Folder, name), $"{text}".Replace("/data", "data", StringComparison.Ordinal));

    private static YamlNode Load(string manifest)
    {
        var yaml = new YamlStream();
        using var reader = File.OpenText(Path.Combine(Here(), "../../../ops", manifest));
        yaml.Load(reader);
        return yaml.Documents[^1].RootNode;
    }

    private static string Here([CallerFilePath] string file = "") => Path.GetDirectoryName(file)!;
}

public sealed class NamespacesFactAttribute : LinuxFactAttribute
{
    public const string Unshare = "unshare --net --pid --mount-proc --kill-child";

    public NamespacesFactAttribute()
    {
        if (Skip is not null) return;
        using var probe = Process.Start("sh", ["-c", $"{{ command -v curl && {Unshare} ip link add type veth; }} >/dev/null 2>&1"]);
        probe.WaitForExit();
        if (probe.ExitCode != 0) Skip = "requires root, iproute2 and curl, for network namespaces";
    }
}
