using System.Runtime.CompilerServices;
using Dynamo.Hosting;
using k8s;
using k8s.Models;
using YamlDotNet.Serialization;

namespace Dynamo.Ops.Tests;

/// <summary>The files in ops/: Kubernetes' own types read them, and the nodes' configurations in them are valid.</summary>
public sealed class OpsTests
{
    [Fact]
    public void The_stateful_set_is_valid_and_starts_nodes_that_find_each_other()
    {
        var objects = KubernetesYaml.LoadAllFromString(Read("kubernetes/statefulset.yaml"), strict: true);
        var set = Assert.Single(objects.OfType<V1StatefulSet>());
        var service = Assert.Single(objects.OfType<V1Service>(), s => s.Spec.PublishNotReadyAddresses == true);
        Assert.Empty(objects.OfType<V1Secret>());
        Assert.Equal(service.Metadata.Name, set.Spec.ServiceName);
        var container = Assert.Single(set.Spec.Template.Spec.Containers);
        Assert.Null(Assert.Single(set.Spec.Template.Spec.Volumes).Secret.Optional);
        Assert.Null(Assert.Single(container.EnvFrom).SecretRef.Optional);
        var script = Assert.Single(container.Args);
        var probed = container.Ports.Single(p => p.Name == container.ReadinessProbe.HttpGet.Port.Value).ContainerPort;
        for (var pod = 0; pod < set.Spec.Replicas; pod++)
        {
            // As the shell does between the two marks.
            var text = script.Split("EOF")[1].Replace("$POD", $"{set.Metadata.Name}-{pod}", StringComparison.Ordinal)
                .Replace("$DOMAIN", ".shop.svc", StringComparison.Ordinal).Replace("\\$", "$", StringComparison.Ordinal);
            var variables = "SECRET = s, DYNAMO_TLS_CERTIFICATE = node.p12, DYNAMO_TLS_AUTHORITIES = ca.pem";
            Assert.Throws<BadConfigException>(() => NodeConfig.Parse($"{variables}\n{text}"));
            var node = NodeConfig.Parse($"{variables}, DYNAMO_HTTP_TOKENS = tokens\n{text}");
            Assert.Equal((false, "node.p12"), (node.Settings.Network.IsTrusted, node.Settings.Http.Certificate));
            Assert.Empty(node.Warnings);
            Assert.Contains(node.Contact, node.Settings.Cluster.Seeds.Select(s => s.ToString()));
            Assert.Contains(node.Settings.Node.Id, node.Settings.Cluster.Founders);
            Assert.Equal(("0.0.0.0", probed), (node.Settings.Http.Hostname, node.Settings.Http.Port));
        }
    }

    [Fact]
    public void The_network_policy_covers_the_nodes_ports_and_admits_only_labelled_pods()
    {
        var manifest = KubernetesYaml.LoadAllFromString(Read("kubernetes/statefulset.yaml"), strict: true);
        Assert.Empty(manifest.OfType<V1NetworkPolicy>());
        var pod = Assert.Single(manifest.OfType<V1StatefulSet>()).Spec.Template;
        var policy = KubernetesYaml.Deserialize<V1NetworkPolicy>(Read("kubernetes/network-policy.yaml"), strict: true).Spec;
        Assert.Equal(pod.Metadata.Labels, policy.PodSelector.MatchLabels);
        var rule = Assert.Single(policy.Ingress);
        Assert.Equal(pod.Spec.Containers[0].Ports.Select(p => $"{p.ContainerPort}"), rule.Ports.Select(p => p.Port.Value));
        Assert.Equal(pod.Metadata.Labels, rule.FromProperty[0].PodSelector.MatchLabels);
        Assert.All(rule.FromProperty, peer => Assert.NotEmpty(peer.PodSelector.MatchLabels));
    }

    [Fact]
    public void The_follower_has_the_nodes_certificate_and_passes_the_network_policy()
    {
        var nodes = KubernetesYaml.LoadAllFromString(Read("kubernetes/statefulset.yaml")).OfType<V1StatefulSet>().Single().Spec.Template;
        var policy = KubernetesYaml.Deserialize<V1NetworkPolicy>(Read("kubernetes/network-policy.yaml")).Spec;
        var pod = KubernetesYaml.Deserialize<V1Deployment>(Read("kubernetes/backup.yaml"), strict: true).Spec.Template;

        Assert.Contains(policy.Ingress[0].FromProperty[1].PodSelector.MatchLabels.Single(), pod.Metadata.Labels);
        Assert.Equal(nodes.Spec.Volumes[0].Secret.SecretName, pod.Spec.Volumes[0].Secret.SecretName);
        Assert.Equal(nodes.Spec.Containers[0].EnvFrom[0].SecretRef.Name, pod.Spec.Containers[0].EnvFrom[0].SecretRef.Name);
        Assert.Equal(nodes.Spec.Containers[0].VolumeMounts[^1].MountPath, pod.Spec.Containers[0].VolumeMounts[0].MountPath);
    }

    [Fact]
    public void The_nodes_of_the_compose_file_find_each_other()
    {
        var file = new DeserializerBuilder().IgnoreUnmatchedProperties().Build().Deserialize<ComposeFile>(Read("docker/compose.yml"));
        Assert.Equal(file.Services.Keys, file.Configs.Keys);
        foreach (var (name, config) in file.Configs)
        {
            var node = NodeConfig.Parse(config["content"]);
            Assert.Equal(name, node.Settings.Node.Id.Name);
            Assert.Empty(node.Warnings);
            Assert.Contains(node.Contact, node.Settings.Cluster.Seeds.Select(s => s.ToString()));
        }
    }

    [Theory]
    [InlineData("docker/compose.yml")]
    [InlineData("docker/Dockerfile")]
    [InlineData("kubernetes/statefulset.yaml")]
    [InlineData("kubernetes/backup.yaml")]
    public void The_image_is_tagged_with_this_version(string file) =>
        Assert.Contains($"akkadynamo:{Actors.Telemetry.ProductVersion.Text}", Read(file), StringComparison.Ordinal);

    private static string Read(string name, [CallerFilePath] string here = "") => File.ReadAllText(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "ops", name));

    private sealed class ComposeFile
    {
        [YamlMember(Alias = "x-node")]
        public object? Common { get; set; }

        [YamlMember(Alias = "services")]
        public Dictionary<string, object> Services { get; set; } = [];

        [YamlMember(Alias = "configs")]
        public Dictionary<string, Dictionary<string, string>> Configs { get; set; } = [];
    }
}
