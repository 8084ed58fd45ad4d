namespace Dynamo.Fuzzing.Targets;

internal static class AllTargets
{
    public static readonly IReadOnlyList<Target> All =
    [
        WireTargets.Messages, WireTargets.Node, WireTargets.Guards, RemotingTargets.Frames, RemotingTargets.Envelopes, ClientTargets.Contexts, ClientTargets.ListTokens,
        HttpTargets.Paths, HttpTargets.Queries, HttpTargets.Bodies, HttpTargets.TokenFiles, StoreTargets.Records, StoreTargets.Data, StoreTargets.Trees, StoreTargets.States,
        BackupTargets.Parts, BackupTargets.Manifests, SettingsTargets.Hocon, CliTargets.Words, CliTargets.ClusterFiles,
        CliTargets.ImportFiles, IndexTargets.Documents,
    ];

    /// <returns>None: there is no such target.</returns>
    public static IReadOnlyList<Target> Named(string name) => name == "all" ? All : [.. All.Where(t => t.Name == name)];
}
