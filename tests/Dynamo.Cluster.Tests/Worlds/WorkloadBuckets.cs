using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>Declares the workload's buckets, and the index of the <see cref="IndexUser"/>, as an operator would.</summary>
internal static class WorkloadBuckets
{
    public static async Task DeclareAsync(Commands commands, IReadOnlyDictionary<string, BucketOptions> buckets)
    {
        foreach (var (bucket, options) in buckets)
        {
            var conflicts = options.Conflicts == ConflictMode.LastWriteWins ? "last-write-wins" : "siblings";
            var patch = new { r = options.Quorum.R, w = options.Quorum.W, conflicts, ttlMs = options.TtlMs };
            (await commands.SendAsync(HttpMethod.Patch, $"/admin/buckets/{bucket}", patch)).OrThrow();
        }
        if (buckets.ContainsKey(Workload.Registers))
            (await commands.RunAsync(["admin", "bucket", Workload.Registers, "--linearizable", "on"])).OrThrow();
        var declaration = new { path = "term", sortPath = "write", sortType = "number" };
        var index = $"/admin/buckets/{IndexUser.Bucket}/indexes/{IndexUser.Name}";
        (await commands.SendAsync(HttpMethod.Put, index, declaration)).OrThrow();
    }
}
