using System.CommandLine;
using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin compact`, `rate`, `accept-losses` and `buckets`: requests to each node's store.</summary>
internal static partial class StoreCommands
{
    [GeneratedRegex(@"^(?<count>[0-9]{1,6}) ?(?<unit>[KMG])(?<binary>i?)B(/s)?$", RegexOptions.ExplicitCapture, -1)]
    private static partial Regex RateText { get; }

    public static Command Compact()
    {
        var nodes = new Argument<string[]>("nodes") { Description = "Node names. Default: all, one at a time." };
        var command = new Command(
            "compact", "Removes overwritten and deleted values from the files now, and returns their space. "
            + "Exits 3 if some may remain, as during a backup.") { nodes };
        return AdminCall.Make(command, call => EachAsync(call, call.Get(nodes) ?? [], async node =>
        {
            var (before, after) = await call.Admin.CompactAsync(node, call.Timeout, call.Cancellation);
            Print(call, node, $"compacted from {Human.Bytes(before)} to {Human.Bytes(after)}", json =>
            {
                json.WriteNumber("bytesBefore", before);
                json.WriteNumber("bytesAfter", after);
            });
        }));
    }

    public static Command Rate()
    {
        var rate = new Argument<string?>("rate")
        {
            Description = "Per second and node, such as 200MiB. It lasts until the node restarts.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("rate", "Shows or sets the rate of transfers, refills and hinted handoff.") { rate };
        return AdminCall.Make(command, call =>
        {
            long? wanted = call.Get(rate) is { } text ? ParseRate(text) : null;
            return EachAsync(call, [], async node =>
            {
                var now = await call.Admin.MoveRateAsync(node, wanted, call.Timeout, call.Cancellation);
                Print(call, node, $"{Human.Bytes(now)}/s", json => json.WriteNumber("bytesPerSecond", now));
            });
        });
    }

    public static Command AcceptLosses() => AdminCall.Make(
        new Command("accept-losses", "Clears lost partitions, which block backups, and a possible loss. Restore first."),
        async call =>
        {
            var wasPossible = PossibleLoss.Stands((await call.FormedClusterAsync()).Directory.State);
            return await EachAsync(call, [], async node =>
            {
                var count = await call.Admin.AcceptLossesAsync(node, call.Timeout, call.Cancellation);
                Print(call, node, $"{count} lost partitions accepted{(wasPossible ? ", and the possible loss" : "")}", json =>
                {
                    json.WriteNumber("partitions", count);
                    if (wasPossible) json.WriteBoolean("possibleLoss", value: true);
                });
            });
        });

    public static Command Buckets() => AdminCall.Make(
        new Command("buckets", "Shows the keys and bytes of each bucket: the sums over all replicas, divided by n."),
        async call =>
        {
            var cluster = await call.FormedClusterAsync();
            var sizes = await call.Admin.AllBucketSizesAsync(cluster, call.Timeout, call.Cancellation);
            var table = Tables.New(
                ("bucket", false), ("n", true), ("keys", true), ("bytes", true), ("conflicts", false));
            var entryBytes = 0L;
            foreach (var (name, keys, bytes) in BucketUsage.Of(cluster, sizes))
            {
                var options = cluster.Bucket(name).Options;
                var (n, isLinearizable) = (options.Quorum.N, cluster.Directory.State.IsLinearizable(name));
                var conflicts = isLinearizable ? "linearizable" : ConflictWords.Of(options.Conflicts);
                var holdsEntries = IndexBucket.Is(name, cluster.Directory.State, cluster.Name);
                if (holdsEntries) entryBytes += bytes;
                else table.Add(name, $"{n}", $"{keys}", Human.Bytes(bytes), conflicts);
                if (call.IsJson) JsonLine.Print(json =>
                {
                    json.WriteString("bucket", name);
                    json.WriteNumber("n", n);
                    json.WriteNumber("keys", keys);
                    json.WriteNumber("bytes", bytes);
                    if (isLinearizable) json.WriteBoolean("linearizable", value: true);
                    if (holdsEntries) json.WriteBoolean("indexEntries", value: true);
                });
            }
            if (!call.IsJson) Tables.Print(table);
            if (!call.IsJson && entryBytes > 0)
                await Console.Out.WriteLineAsync($"the entries of indexes take another {Human.Bytes(entryBytes)}");
            UnreachedNodes.Warn(sizes.Skipped, "the sizes are estimated from the other nodes");
            return sizes.Skipped.Length == 0 ? ExitCodes.Done : ExitCodes.Failed;
        });

    private static long ParseRate(string text) => RateText.Match(text) is { Success: true, Groups: var parts }
        ? long.Parse(parts["count"].Value)
            * (long)Math.Pow(parts["binary"].Length > 0 ? 1024 : 1000, "KMG".IndexOf(parts["unit"].Value[0]) + 1)
        : throw new UsageException($"expected a rate such as 500KiB, 200MiB or 1GiB (got '{text}')");

    // A node that fails does not keep the others from their turn.
    public static async Task<int> EachAsync(AdminCall call, string[] names, Func<MemberInfo, Task> run)
    {
        var status = ExitCodes.Done;
        var cluster = await call.ClusterAsync();
        var down = await call.Admin.Nodes.DownAsync(cluster.Directory, call.Timeout, call.Cancellation);
        foreach (var node in AdminCall.Members(cluster, names))
        {
            try
            {
                if (down.Contains(node.Id)) throw new DynamoUnavailableException("skipped, because it is down");
                await run(node);
            }
            catch (DynamoUnavailableException e)
            {
                await Console.Error.WriteLineAsync($"dynamo: {node.Id}: {e.Message}");
                status = ExitCodes.Failed;
            }
        }
        return status;
    }

    public static void Print(AdminCall call, MemberInfo node, string text, Action<Utf8JsonWriter> fields)
    {
        if (call.IsJson) JsonLine.Print((json => json.WriteString("node", node.Id.Name)) + fields);
        else Console.Out.WriteLine($"{node.Id}: {text}");
    }
}
