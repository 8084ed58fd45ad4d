using System.Globalization;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Identity;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>Runs every short sequence of writes (w), backups (b), losses of the cluster (l) and restores (r).</summary>
[Trait("Level", "Gate")]
public sealed class SuccessorTests
{
    private const int Steps = 7;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_write_is_pruned_from_all_backups_or_skipped_unasked(int keep) =>
        Assert.Empty(Violations(keep, TargetMutation.None));

    [Theory]
    [InlineData("pruned")]
    [InlineData("skipped")]
    public void The_sweep_catches_a_name_that_stands_for_an_identity(string violation) => Assert.Contains(
        Violations(keep: 2, TargetMutation.FoundingsNotStored), found => found.EndsWith(violation, StringComparison.Ordinal));

    [Theory]
    [InlineData(TargetMutation.None, "--LLL", "1 3 4")]
    [InlineData(TargetMutation.None, "--LLL-", "4 5")]
    [InlineData(TargetMutation.LossesNotStored, "--LLL", "3 4")]
    public void Backups_during_a_possible_loss_spare_the_last_one_before_it(
        TargetMutation mutation, string nights, string kept)
    {
        var (cluster, target) = (new ClusterIdentity(Records.Cluster, 1), new List<(string Name, Manifest Backup)>());
        foreach (var (at, night) in nights.Index())
        {
            var followsLoss = night == 'L' && mutation != TargetMutation.LossesNotStored;
            target.Add(($"{at}", ManifestOf(cluster, 1) with { FollowsPossibleLoss = followsLoss }));
            var surplus = OldBackups.Surplus(target, cluster, keep: 2);
            target.RemoveAll(b => surplus.Contains(b.Name));
        }

        Assert.Equal(kept, string.Join(' ', target.Select(b => b.Name)));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Records_that_vanish_unnoticed_stay_in_a_backup_for_a_week(int keep) =>
        Assert.Empty(SilentLossViolations(keep, TargetMutation.None));

    [Theory]
    [InlineData(TargetMutation.RecordsNotCounted)]
    [InlineData(TargetMutation.HintsCounted)]
    [InlineData(TargetMutation.TombstonesCounted)]
    public void The_sweep_catches_a_shrinkage_that_pruning_overlooks(TargetMutation mutation) =>
        Assert.NotEmpty(SilentLossViolations(keep: 1, mutation));

    [Theory]
    [InlineData("100 75", "1")]
    [InlineData("100 74", "0 1")]
    [InlineData("100 10 10 10", "0 1 3")]
    [InlineData("100 10 10 10 10 10 10 10", "0 1 7")]
    [InlineData("100 10 10 10 10 10 10 10 10", "8")]
    [InlineData("100 10-partial 100", "2")]
    public void A_backup_that_has_shrunk_by_over_a_quarter_is_held_with_its_predecessor(string nights, string kept)
    {
        var target = new List<(string Name, Manifest Backup)>();
        foreach (var (day, night) in nights.Split(' ').Select(night => night.Split('-')).Index())
        {
            var backup = ManifestOf(Records.Owner, int.Parse(night[0], CultureInfo.InvariantCulture));
            AddAndPrune(target, day, backup with { MayLackWrites = night is [_, "partial"] }, keep: 1);
        }

        Assert.Equal(kept, string.Join(' ', target.Select(b => b.Name)));
    }

    // A backup has its stored records, and after a slash its live ones, which 0.10.0 did not count.
    [Theory]
    [InlineData("100/100", "100/0", "otherwise restore the predecessor")]
    [InlineData("200/100", "100/100", null)]
    [InlineData("100/0", "0/0", null)]
    [InlineData("100", "100/0", "no record need be lost")]
    [InlineData("100", "100/100", null)]
    [InlineData("100", "10", "no record need be lost")]
    [InlineData("100/50", "70", "no record need be lost")]
    [InlineData("100/100", "100", null)]
    public void Only_a_loss_of_live_records_advises_a_restore(string predecessor, string successor, string? advice)
    {
        var shrinkages = Shrinkage.Recent([("0", Parse(predecessor)), ("1", Parse(successor))], DateTimeOffset.UnixEpoch);

        if (advice is null) Assert.Empty(shrinkages);
        else Assert.Contains(advice, Assert.Single(shrinkages).Warning, StringComparison.Ordinal);

        static Manifest Parse(string text)
        {
            var counts = Array.ConvertAll(text.Split('/'), count => int.Parse(count, CultureInfo.InvariantCulture));
            var backup = ManifestOf(Records.Owner, counts[0]);
            return backup with { Parts = [backup.Parts[0] with { LiveRecords = counts is [_, var live] ? live : null }] };
        }
    }

    // Before each night's backup, the cluster gets writes (w), or loses half of its records: without a report (x), during
    // an outage that leaves as many hints (h), or to deletes whose tombstones are still stored (d).
    private static IEnumerable<string> SilentLossViolations(int keep, TargetMutation mutation) =>
        from number in Enumerable.Range(0, 1 << (2 * Steps))
        let nights = "w" + string.Concat(Enumerable.Range(0, Steps).Select(at => "wxhd"[(number >> (2 * at)) & 3]))
        where !KeepsLostRecords(nights, keep, mutation)
        select nights;

    private static bool KeepsLostRecords(string nights, int keep, TargetMutation mutation)
    {
        var (target, records) = (new List<(string Name, Manifest Backup)>(), 1024);
        foreach (var (day, night) in nights.Index())
        {
            records = night == 'w' ? records + 100 : records / 2;
            var backup = ManifestOf(Records.Owner, mutation == TargetMutation.RecordsNotCounted ? 1 : records);
            if (night == 'd')
            {
                var live = mutation == TargetMutation.TombstonesCounted ? 2 * records : records;
                backup = backup with { Parts = [backup.Parts[0] with { Records = 2 * records, LiveRecords = live }] };
            }
            var hints = backup.Parts[0] with { Sources = mutation == TargetMutation.HintsCounted ? ["a replica"] : [] };
            AddAndPrune(target, day, night == 'h' ? backup with { Parts = [hints, .. backup.Parts] } : backup, keep);
            var losses = Enumerable.Range(0, day + 1).Where(past => nights[past] != 'w' && day - past < 7);
            if (!losses.All(loss => target.Exists(b => b.Name == $"{loss - 1}"))) return false;
        }
        return true;
    }

    private static void AddAndPrune(List<(string Name, Manifest Backup)> target, int day, Manifest backup, int keep)
    {
        var now = DateTimeOffset.UnixEpoch.AddDays(day);
        target.Add(($"{day}", backup with { Taken = now }));
        var surplus = OldBackups.Surplus(target, Records.Owner, keep, Shrinkage.Recent(target, now));
        target.RemoveAll(b => surplus.Contains(b.Name));
    }

    private static IEnumerable<string> Violations(int keep, TargetMutation mutation) => Enumerable.Range(0, 1 << (2 * Steps))
        .Select(number => "wb" + string.Concat(Enumerable.Range(0, Steps).Select(at => "wblr"[(number >> (2 * at)) & 3])))
        .Select(steps => Run(steps, keep, mutation)).OfType<string>();

    private static string? Run(string steps, int keep, TargetMutation mutation)
    {
        var (cluster, writes) = (Found(0), new HashSet<int>());
        var (target, contents) = (new List<(string Name, Manifest Backup)>(), new Dictionary<string, int[]>());
        foreach (var (at, step) in steps.Index())
        {
            switch (step)
            {
                case 'w': writes.Add(at); break;
                case 'l': (cluster, writes) = (Found(at), []); break;
                case 'b':
                    if (!PrunesSafely()) return $"{steps}: pruned";
                    target.Add(($"{at}", ManifestOf(cluster, writes.Count)));
                    contents[$"{at}"] = [.. writes];
                    if (!PrunesSafely()) return $"{steps}: pruned";
                    break;
                default:
                    var name = Choose();
                    if (name is not null && !HasAll(contents[name])) return $"{steps}: skipped";
                    writes.UnionWith(contents[name ?? target[^1].Name]);
                    break;
            }
        }
        return null;

        ClusterIdentity Found(int at) => new(Records.Cluster, mutation == TargetMutation.FoundingsNotStored ? 0 : at + 1);

        // Null: the operator is asked.
        string? Choose()
        {
            try
            {
                return DefaultBackup.Choose(target, cluster.Name);
            }
            catch (BackupException e) when (e.Message.Contains("several clusters", StringComparison.Ordinal))
            {
                return null;
            }
        }

        bool HasAll(IEnumerable<int> some) => !contents.Values.SelectMany(saved => saved).Except(some).Any();

        bool PrunesSafely()
        {
            var surplus = OldBackups.Surplus(target, cluster, keep);
            target.RemoveAll(b => surplus.Contains(b.Name));
            return HasAll(target.SelectMany(b => contents[b.Name]));
        }
    }

    private static Manifest ManifestOf(ClusterIdentity cluster, int records) => new(
        Manifest.CurrentForm, cluster.Name, DateTimeOffset.UnixEpoch, 1, BucketOptions.Default,
        new Dictionary<string, BucketOptions>(), [], [], MayLackWrites: false,
        [new(0, "", records, records, ["a replica"]) { LiveRecords = records }])
    {
        Founding = cluster.Founding,
    };
}
