using System.CommandLine;
using Dynamo.Cli.Output;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>`dynamo admin status`.</summary>
internal static class StatusCommand
{
    private const int MaxRowsAtAGlance = 10;

    public static Command Create()
    {
        var nodes = new Argument<string[]>("nodes") { Description = "Node names. Default: all.", Arity = ArgumentArity.ZeroOrMore };
        var watch = Watch.Option();
        return AdminCall.Make(new Command("status", "Shows each member's state, ring share, keys, hints and warnings.") { nodes, watch }, call =>
            Watch.RunAsync(call.Get(watch), call.Cancellation, async () =>
            {
                var (contact, cluster) = await call.FindAsync();
                var notes = call.Admin.IndexNotesAsync(contact, cluster.Directory, bucket: null, call.Timeout, call.Cancellation);
                var status = await ClusterStatus.ReadAsync(call.Admin, contact, cluster, call.Timeout, call.Cancellation);
                var picture = status with { IndexNotes = await notes };
                var shown = AdminCall.Members(picture.Cluster, call.Get(nodes) ?? []);
                return call.IsJson ? () => PrintJson(picture, shown) : () => PrintTable(picture, shown);
            }));
    }

    private static void PrintTable(ClusterStatus picture, MemberInfo[] shown)
    {
        var ring = picture.Ring;
        Console.Out.WriteLine(
            $"cluster {picture.Cluster.Name}: ring epoch {ring.Epoch}, {ring.PartitionCount} partitions of {ring.Replicas} replicas, "
            + $"{picture.Statuses.Count} members{(ring.Moving > 0 ? $"; {ring.Moving} partitions still to move" : "")}"
            + $"; feature level {picture.Cluster.FeatureLevel}");
        var table = Tables.New(
            ("node", false), ("address", false), ("status", false), ("seen", false), ("partitions", true), ("share", true), ("keys", true), ("bytes", true),
            ("hints", true), ("engine", false), ("background", true), ("p99", true), ("version", false), ("uptime", true));
        var isLarge = shown.Length > MaxRowsAtAGlance;
        foreach (var member in shown.OrderBy(member => !isLarge || !IsInTrouble(member, picture))) table.Add(Row(picture, member));
        Tables.Print(table);
        if (isLarge) Console.Out.WriteLine(Summary(picture, shown));
        if (picture.Links is { } links) LinkText.Print(links);
        foreach (var feed in picture.Feeds ?? []) Console.Out.WriteLine(FeedStatus.Of(feed));
        foreach (var index in picture.Indexes) Console.Out.WriteLine(IndexCommands.LineOf(index, picture.IndexNotes));
        if (picture.BackupAge is { } age) Console.Out.WriteLine($"last complete backup: {Human.Duration(age)} ago");
        if (picture.PointAge is { } pointAge) Console.Out.WriteLine($"last announced point: {Human.Duration(pointAge)} ago");
        if (ring.PartitionCount == 0) Console.Out.WriteLine("no ring yet: the nodes wait for a cluster");
        if (Changes.All(picture.Cluster) is { Length: > 0 } staged)
            Console.Out.WriteLine($"staged: {staged}; {Changes.Next(picture.Cluster)}");
        foreach (var member in shown)
            foreach (var trouble in Troubles(picture.Statuses[member.Id])) Console.Out.WriteLine($"{member.Id}: {trouble}");
        var isFull = picture.Statuses.Values.Any(status => status is { StoreFailure.Length: > 0 });
        foreach (var feed in (picture.Feeds ?? []).Where(feed => isFull && feed.RetainedTombstones > 0))
            Console.Out.WriteLine(FeedStatus.RemedyFor(feed));
        foreach (var (text, by) in picture.Warnings)
            Console.Out.WriteLine($"warning: {TerminalText.Line(text)} (says {NodeNames.Some(by)})");
        foreach (var gone in picture.Gone) Console.Out.WriteLine($"gone: {gone.Id} ({Word(gone.Status)})");
    }

    // The first rows of a long table have scrolled away.
    private static string Summary(ClusterStatus picture, MemberInfo[] shown) => string.Join("; ",
        from member in shown
        let isSilent = picture.Statuses[member.Id] is null && !picture.IsDown(member.Id)
        group member.Id by isSilent ? "no answer" : State(member, picture) into alike
        orderby alike.Key == "up", alike.Key
        select alike.Key == "up" ? $"{alike.Count()} up" : $"{alike.Count()} {alike.Key} ({NodeNames.Some([.. alike])})");

    private static string[] Row(ClusterStatus picture, MemberInfo member)
    {
        string[] known =
        [
            member.Id.Name, member.Address.ToString(), State(member, picture), picture.Seen(member.Id),
            picture.Ring.PartitionsOf(member.Id).ToString(), $"{100 * picture.Ring.ShareOf(member.Id):0.0} %",
        ];
        if (picture.Statuses[member.Id] is not { } status) return [.. known, .. Enumerable.Repeat("-", 8)];
        return
        [
            .. known, status.Keys.ToString(), Human.Bytes(status.Bytes), status.HintsHeld.ToString(), status.Engine, $"{100 * status.BackgroundShare:0} %",
            $"{status.ForegroundP99.TotalMilliseconds:0.0} ms", status.Version, Human.Duration(status.Uptime),
        ];
    }

    private static string State(MemberInfo member, ClusterStatus picture)
    {
        var status = picture.Statuses[member.Id];
        var isDown = picture.IsDown(member.Id);
        var words = new List<string>();
        if (!isDown || member.Status != MemberState.Up) words.Add(Word(member.Status));
        if (isDown) words.Add("down");
        if (status?.IsDraining == true) words.Add("drained");
        if (status is { StoreFailure.Length: > 0 }) words.Add("takes no writes");
        if (status?.IsClockOff == true) words.Add("clock off");
        return string.Join(", ", words);
    }

    private static IEnumerable<string> Troubles(NodeStatus? status)
    {
        if (status is { StoreFailure.Length: > 0 }) yield return $"its store rejects writes: {status.StoreFailure}";
        if (status?.IsClockOff != true) yield break;
        var lead = $"{Math.Abs(status.ClockLead.TotalSeconds):0.000} s {(status.ClockLead < TimeSpan.Zero ? "behind" : "ahead of")}";
        yield return $"its clock is {lead} the median of the nodes' clocks (dynamo.clock.max-skew)";
    }

    private static void PrintJson(ClusterStatus picture, MemberInfo[] shown) => JsonLine.Print(json =>
    {
        var fields = JsonLine.FieldsOf(StatusDocument.Of(picture with { Links = null }, shown));
        // Unlike HTTP, the command has a node's report among the node's own fields, and prints the links' nulls.
        foreach (var node in fields["nodes"]!.AsArray().Select(node => node!.AsObject()))
        {
            if (!node.Remove("report", out var report)) continue;
            foreach (var (name, value) in report!.AsObject()) node[name] = value?.DeepClone();
        }
        json.WriteFields(fields);
        if (picture.Links is { } links) json.WriteLinks(links);
    });

    private static bool IsInTrouble(MemberInfo member, ClusterStatus picture) =>
        picture.Statuses[member.Id] is null || State(member, picture) != "up" || picture.UnseenBy(member.Id).Length > 0;

    private static string Word(MemberState status) => status.ToString().ToLowerInvariant();
}
