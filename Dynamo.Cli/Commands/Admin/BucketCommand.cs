using System.CommandLine;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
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
            var (version, options, former, unreached) = await call.AnyAsync(async contact =>
            {
                var cluster = await call.Admin.ClusterAsync(contact, call.Timeout, call.Cancellation);
                var (set, now) = cluster.Bucket(bucket);
                var asked = call.Get(quorum);
                var wanted = Changed(now);
                var isSet = !asked.IsNone || call.Get(conflicts) is not null || call.Get(warn) is not null || call.Get(ttl) is not null;
                if (wanted.Quorum != now.Quorum && wanted.WhyNot(bucket) is null)
                    confirm.Require(call, cluster.ShortfallOf((bucket, wanted.Quorum)), "Join more nodes first");
                if (!isSet) return (set, now, now, []);
                var done = await call.Admin.ChangeBucketAsync(contact, bucket, Changed, call.Timeout, call.Cancellation);
                return (done.Version, done.Options, now, done.Unreached);

                BucketOptions Changed(BucketOptions from) => new(
                    asked.ReplaceIn(from.Quorum), ConflictWords.ModeOf(call.Get(conflicts)) ?? from.Conflicts,
                    call.Get(warn) ?? from.WarnSiblings, (long?)call.Get(ttl)?.TotalMilliseconds ?? from.TtlMs);
            });
            var scope = await call.AnyAsync(contact => ScopeAsync(call, contact, bucket, call.Get(sites)));
            var (allowsStale, unaware) = await call.AnyAsync(contact => StaleAsync(call, contact, bucket, call.Get(stale)));
            var (retention, unfed) = await call.AnyAsync(contact => FeedAsync(call, contact, bucket, call.Get(feed)));
            var retentionMs = (long?)retention?.TotalMilliseconds;
            unreached = [.. unreached.Union(unaware).Union(unfed)];
            UnreachedNodes.Warn(unreached);
            if (call.IsJson) PrintJson(bucket, version, options, unreached, scope, allowsStale, retentionMs);
            else Print(bucket, version, options);
            if (allowsStale && !call.IsJson) Console.Out.WriteLine("it allows stale reads");
            if (retentionMs is { } ms && !call.IsJson)
                Console.Out.WriteLine($"it has a feed with a retention of {Human.Life(ms)}");
            if (scope.Count > 0 && !call.IsJson)
                Console.Out.WriteLine(TerminalText.Line($"it stays in {string.Join(", ", scope)}"));
            if (options.Quorum.N != former.Quorum.N && !call.IsJson)
                Console.Out.WriteLine("keys stay readable while their replicas are adjusted: see 'dynamo admin status'");
            return ExitCodes.Done;
        });
    }

    private static async Task<IReadOnlyList<string>> ScopeAsync(
        AdminCall call, NodeAddress contact, string bucket, string? given)
    {
        if (given is not null)
        {
            var names = given == "all" ? [] : given.Split(',', StringSplitOptions.TrimEntries);
            await call.Admin.SetBucketDatacentersAsync(contact, bucket, names, call.GossipTimeout, call.Cancellation);
        }
        var here = await call.Admin.DatacenterAsync(contact, call.Timeout, call.Cancellation);
        foreach (var warning in here.ScopeWarnings(bucket))
            await Console.Error.WriteLineAsync(TerminalText.Line($"dynamo: {warning}"));
        return here.Buckets.GetValueOrDefault(bucket) ?? [];
    }

    private static async Task<(bool IsAllowed, IReadOnlyList<NodeId> Unreached)> StaleAsync(
        AdminCall call, NodeAddress contact, string bucket, string? given) => given is null
        ? ((await call.Admin.ClusterAsync(contact, call.Timeout, call.Cancellation)).AllowsStale(bucket), [])
        : (given == "on", await call.Admin.SetStaleReadsAsync(contact, bucket, given == "on", call.Timeout, call.Cancellation));

    /// <param name="given">Zero turns the feed off; null leaves it unchanged.</param>
    private static async Task<(TimeSpan? Retention, IReadOnlyList<NodeId> Unreached)> FeedAsync(
        AdminCall call, NodeAddress contact, string bucket, TimeSpan? given)
    {
        if (given is null)
            return ((await call.Admin.ClusterAsync(contact, call.Timeout, call.Cancellation)).FeedRetentionOf(bucket), []);
        var retention = given == TimeSpan.Zero ? null : given;
        return (retention, await call.Admin.SetFeedAsync(contact, bucket, retention, call.Timeout, call.Cancellation));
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
