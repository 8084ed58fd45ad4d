using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>Describes staged changes, and prints the answer of the commands that stage them.</summary>
internal static class Changes
{
    public static string Next(ClusterInfo cluster) => cluster.IsPlanWaiting
        ? "the plan is committed and waits for members, 'dynamo admin clear' cancels it"
        : "'dynamo admin plan' shows the effect, 'dynamo admin commit' applies it";

    public static string Sentence(StagedInfo staged) => staged.Change switch
    {
        RingChange.Join => $"{staged.Node} joins",
        RingChange.Leave => $"{staged.Node} leaves",
        RingChange.Replace => $"{staged.By} replaces {staged.Node}",
        RingChange.ForceRemove => $"{staged.Node} is removed by force",
        _ => $"{staged.Node}: nothing",
    };

    /// <summary>Prints the changes that are staged now. The next command may ask another node than this one did, so all are to know them.</summary>
    public static async Task<int> SayAsync(AdminCall call, NodeAddress contact)
    {
        UnreachedNodes.Warn(await call.Admin.SpreadAsync(contact, call.Timeout, call.Cancellation));
        var cluster = await call.Admin.ClusterAsync(contact, call.Timeout, call.Cancellation);
        if (call.IsJson) PrintJson(cluster);
        else Console.Out.WriteLine($"staged: {All(cluster)}; {Next(cluster)}");
        return ExitCodes.Done;
    }

    public static string All(ClusterInfo cluster) => string.Join(", ", cluster.Staged.Select(Sentence)
        .Concat(cluster.IsSplitStaged ? [$"the ring splits into {2 * cluster.Ring.PartitionCount} partitions"] : []));

    public static void WriteStaged(this System.Text.Json.Utf8JsonWriter json, ClusterInfo cluster)
    {
        foreach (var (node, change, by) in json.Objects("staged", cluster.Staged))
        {
            json.WriteString("node", node.Name);
            json.WriteString("change", RingChangeWords.Of(change));
            if (by is { } successor) json.WriteString("by", successor.Name);
        }
        if (cluster.IsSplitStaged) json.WriteBoolean("split", true);
    }

    private static void PrintJson(ClusterInfo cluster) => JsonLine.Print(json =>
    {
        json.WriteNumber("epoch", cluster.Ring.Epoch);
        json.WriteStaged(cluster);
    });
}
