using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin bucket`.</summary>
internal static class BucketCommand
{
    public static Command Create()
    {
        var name = new Argument<string>("bucket") { Description = "The bucket's name." };
        BucketFlag[] flags = [.. BucketOption.All.Select(BucketFlag.Of)];
        var sites = new Option<string?>("--datacenters") { Description = "Keep the bucket in these data centres (east,west), or in all." };
        var confirm = new Confirmation();
        var command = new Command("bucket", "Sets the given options of a bucket, or shows them if none are given.") { name };
        foreach (var option in (Option[])[.. flags.Select(flag => flag.Flag), sites, confirm.Yes]) command.Options.Add(option);
        return AdminCall.Make(command, async call =>
        {
            var bucket = call.Get(name)!;
            if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new UsageException(reason);
            var (contact, cluster) = await call.FindFormedAsync();
            var former = new ChangedBucket(cluster.Directory, bucket, []);
            var patch = flags.Aggregate(new BucketPatch(bucket), (all, flag) => all.With(flag.Option, call.Get(flag))) with
            {
                Sites = call.Get(sites) is not { } names ? null : names == "all" ? [] : [.. names.Split(',', StringSplitOptions.TrimEntries)],
            };
            confirm.Require(call, cluster.ShortfallAfter(patch), "Join more nodes first");
            var needsGossip = patch.Sites is not null || patch[BucketOption.Linearizable] is not null;
            var result = patch.IsEmpty ? former : await call.Admin.PatchBucketAsync(
                contact, patch, needsGossip ? call.GossipTimeout : call.Timeout, cancellation: call.Cancellation);
            if (!patch.IsEmpty) call.Steps.Done($"{patch}");
            await ShowAsync(call, contact, patch, result);
            if (patch[BucketOption.Linearizable] == 1) await WarnOfFewReplicasAsync(result);
            else if (result.Options.Quorum.N != former.Options.Quorum.N && !call.IsJson)
                Console.Out.WriteLine("keys stay readable while their replicas are adjusted: see 'dynamo admin status'");
            return ExitCodes.Done;
        });
    }

    private static async Task WarnOfFewReplicasAsync(ChangedBucket bucket)
    {
        var n = bucket.Options.Quorum.N;
        if (n >= 3) return;
        await Console.Error.WriteLineAsync(
            $"dynamo: with N = {n}, a key is unavailable while any of its nodes is down, and N cannot change");
    }

    private static async Task ShowAsync(AdminCall call, NodeAddress contact, BucketPatch patch, ChangedBucket result)
    {
        var name = patch.Bucket;
        var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
        foreach (var warning in here.ScopeWarnings(name).Append(here.SharedOptionsNotice(patch)).OfType<string>())
            await Console.Error.WriteLineAsync(TerminalText.Line($"dynamo: {warning}"));
        UnreachedNodes.Warn(result.Unreached);
        var scope = here.Buckets.GetValueOrDefault(name) ?? [];
        if (call.IsJson)
        {
            JsonLine.Print(json => json.WriteFields(BucketDocument.Of(name, result, scope)));
            return;
        }
        var hasOwnOptions = result.Version > 0 || result.State.Buckets.ContainsKey(name);
        Print(name, hasOwnOptions ? result.Version : null, result.Options, result.State.IsLinearizable(name));
        if (patch.Values.ContainsKey("ttl")) Console.Out.WriteLine("existing values keep their expiry, also if they have none");
        foreach (var (option, value) in RegisterOption.InForce(result.State, name))
        {
            var text = option.Type switch { OptionType.Switch => "", OptionType.Number => $" {value}", _ => $" {Human.Life(value)}" };
            Console.Out.WriteLine(option.Description + text);
        }
        if (scope.Count > 0) Console.Out.WriteLine(TerminalText.Line($"it stays in {string.Join(", ", scope)}"));
    }

    private static void Print(
        string bucket, long? version, BucketOptions options, bool isLinearizable) => Console.Out.WriteLine(
        $"bucket {TerminalText.Line(bucket)}: N {options.Quorum.N}, R {options.Quorum.R}, W {options.Quorum.W}, {Strict("PR", options.Quorum.PR)}{Strict("PW", options.Quorum.PW)}{Strict("DW", options.Quorum.DW)}{ConflictsOf(options, isLinearizable)}{Life(options.TtlMs)} "
        + (version is null ? "(the defaults)" : $"(version {version})"));

    private static string ConflictsOf(BucketOptions options, bool isLinearizable) => isLinearizable
        ? "no siblings"
        : $"{ConflictWords.Of(options.Conflicts)}, warns above {options.WarnSiblings} siblings";

    private static string Life(long ttlMs) => ttlMs == 0 ? "" : $", new values expire after {Human.Life(ttlMs)}";

    private static string Strict(string name, int needed) => needed == 0 ? "" : $"{name} {needed}, ";
}
