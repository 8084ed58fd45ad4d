using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client.Admin;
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
        var quorum = new QuorumFlags();
        var conflicts = new Option<string?>("--conflicts") { Description = "siblings (keep concurrent writes) or last-write-wins (keep only the latest)." };
        conflicts.AcceptOnlyFromAmong([.. ConflictWords.All.Select(known => known.Word)]);
        var warn = CommandLine.Number("--warn-siblings", "Log a key with more siblings than this.");
        var ttl = CommandLine.Ttl("Default TTL: a number with ms, s, m, h or d, or never.");
        var sites = new Option<string?>("--datacenters") { Description = "Keep the bucket in these data centres (east,west), or in all." };
        var stale = new Option<string?>("--allow-stale")
        {
            Description = "on: gets and listings that miss their quorum are served from the replicas that respond.",
        }.AcceptOnlyFromAmong("on", "off");
        var (feed, confirm) = (new FeedOption(), new Confirmation());
        var command = new Command("bucket", "Sets the given options of a bucket, or shows them if none are given.") { name };
        foreach (var option in (Option[])[.. quorum.All, conflicts, warn, ttl, sites, stale, feed, confirm.Yes])
            command.Options.Add(option);
        return AdminCall.Make(command, async call =>
        {
            var bucket = call.Get(name)!;
            if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new UsageException(reason);
            var ((contact, cluster), asked) = (await call.FindAsync(), call.Get(quorum));
            var former = new ChangedBucket(cluster.Directory, bucket, []);
            if (Changed(former.Options) is var wanted && wanted.Quorum != former.Options.Quorum && wanted.WhyNot(bucket) is null)
                confirm.Require(call, cluster.ShortfallOf((bucket, wanted.Quorum)), "Join more nodes first");
            var setsOptions = !asked.IsNone || call.Get(conflicts) is not null || call.Get(warn) is not null || call.Get(ttl) is not null;
            var patch = new BucketPatch(bucket)
            {
                Options = setsOptions ? wanted : null,
                Sites = call.Get(sites) is not { } names ? null : names == "all" ? [] : [.. names.Split(',', StringSplitOptions.TrimEntries)],
                AllowsStale = call.Get(stale) is { } choice ? choice == "on" : null,
                FeedRetentionMs = (long?)call.Get(feed)?.TotalMilliseconds,
            };
            var result = patch.IsEmpty ? former : await call.Admin.PatchBucketAsync(
                contact, patch, patch.Sites is null ? call.Timeout : call.GossipTimeout, setsOptions ? Changed : null, call.Cancellation);
            if (!patch.IsEmpty) call.Steps.Done($"{patch}");
            await ShowAsync(call, contact, bucket, result);
            if (result.Options.Quorum.N != former.Options.Quorum.N && !call.IsJson)
                Console.Out.WriteLine("keys stay readable while their replicas are adjusted: see 'dynamo admin status'");
            return ExitCodes.Done;

            BucketOptions Changed(BucketOptions from) => new(
                asked.ReplaceIn(from.Quorum), ConflictWords.ModeOf(call.Get(conflicts)) ?? from.Conflicts,
                call.Get(warn) ?? from.WarnSiblings, (long?)call.Get(ttl)?.TotalMilliseconds ?? from.TtlMs);
        });
    }

    private static async Task ShowAsync(AdminCall call, NodeAddress contact, string name, ChangedBucket result)
    {
        var (bucket, here) = (result.State.BucketTable[name], await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation));
        foreach (var warning in here.ScopeWarnings(name))
            await Console.Error.WriteLineAsync(TerminalText.Line($"dynamo: {warning}"));
        UnreachedNodes.Warn(result.Unreached);
        var scope = here.Buckets.GetValueOrDefault(name) ?? [];
        long? retentionMs = bucket.Feed.IsOn ? bucket.Feed.RetentionMs : null;
        if (call.IsJson)
        {
            PrintJson(name, result.Version, result.Options, result.Unreached, scope, bucket.Stale.IsAllowed, retentionMs);
            return;
        }
        Print(name, result.Version, result.Options);
        if (bucket.Stale.IsAllowed) Console.Out.WriteLine("it allows stale reads");
        if (retentionMs is { } ms) Console.Out.WriteLine($"it has a feed with a retention of {Human.Life(ms)}");
        if (scope.Count > 0) Console.Out.WriteLine(TerminalText.Line($"it stays in {string.Join(", ", scope)}"));
    }

    private static void Print(string bucket, long version, BucketOptions options) => Console.Out.WriteLine(
        $"bucket {TerminalText.Line(bucket)}: N {options.Quorum.N}, R {options.Quorum.R}, W {options.Quorum.W}, {Strict("PR", options.Quorum.PR)}{Strict("PW", options.Quorum.PW)}{Strict("DW", options.Quorum.DW)}{ConflictWords.Of(options.Conflicts)}, warns above {options.WarnSiblings} siblings{Life(options.TtlMs)} "
        + (version == 0 ? "(the defaults)" : $"(version {version})"));

    private static string Life(long ttlMs) => ttlMs == 0 ? "" : $", values expire after {Human.Life(ttlMs)}";

    private static string Strict(string name, int needed) => needed == 0 ? "" : $"{name} {needed}, ";

    private static void PrintJson(
        string bucket, long version, BucketOptions options, IReadOnlyList<NodeId> unreached,
        IReadOnlyList<string> scope, bool allowsStale, long? feedRetentionMs) => JsonLine.Print(json =>
    {
        json.WriteString("bucket", bucket);
        json.WriteNumber("version", version);
        json.WriteNumber("n", options.Quorum.N);
        json.WriteNumber("r", options.Quorum.R);
        json.WriteNumber("w", options.Quorum.W);
        json.WriteNumber("pr", options.Quorum.PR);
        json.WriteNumber("pw", options.Quorum.PW);
        json.WriteNumber("dw", options.Quorum.DW);
        json.WriteString("conflicts", ConflictWords.Of(options.Conflicts));
        json.WriteNumber("warnSiblings", options.WarnSiblings);
        json.WriteNumber("ttlMs", options.TtlMs);
        json.WriteUnreached(unreached);
        if (scope.Count > 0) json.WriteStrings("datacenters", scope);
        if (allowsStale) json.WriteBoolean("allowStale", true);
        if (feedRetentionMs is { } ms) json.WriteNumber("feedRetentionMs", ms);
    });
}
