using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Cli.Commands.Admin;
using Dynamo.Core.Buckets;

namespace Dynamo.Cli.Tests;

/// <summary>The words of a restore's report.</summary>
public sealed class RestoreTextTests
{
    private static readonly Manifest Backup = new(
        Manifest.CurrentForm, "shop", default, Partitions: 1, BucketOptions.Default,
        new Dictionary<string, BucketOptions>(), Nodes: [], Missing: [], MayLackWrites: false, Parts: []);

    [Theory]
    [InlineData(1, @"\b1 (key|index entry) ")]
    [InlineData(2, @"\b2 (keys|index entries) ")]
    public void Each_outcome_has_a_line_whose_noun_fits_its_count(long count, string pattern)
    {
        var report = ReportOf(_ => count) with { SkippedIndexEntries = count };

        string[] lines = [.. RestoreText.Lines(report, isDryRun: false).Where(line => !line.StartsWith(' '))];

        Assert.Equal(Enum.GetValues<RestoreOutcome>().Length + 1, lines.Length);
        Assert.All(lines, line => Assert.Matches(pattern, line));
    }

    [Fact]
    public void Concurrent_keys_are_named_with_the_way_to_their_values()
    {
        var report = ReportOf(outcome => outcome == RestoreOutcome.LostToValue ? 3 : 0) with
        {
            Concurrent = 3,
            ConcurrentKeys = [new("ada", "names"), new("bob", "names")],
        };

        Assert.Equal(
            [
                "would restore 0 keys of the cluster shop from the backup last",
                "3 linearizable keys keep their current state, which is concurrent with the backup's:",
                "  names/ada",
                "  names/bob",
                "  and 1 more",
                "to get the backup's values, restore with '--backup last --bucket names --into COPY'",
            ],
            RestoreText.Lines(report, isDryRun: true));
    }

    [Fact]
    public void Each_bucket_has_one_line_about_its_options()
    {
        var report = ReportOf(_ => 0) with { OptionsSet = ["new", "names"], OptionsKept = ["names", "used"] };

        Assert.Equal(
            [
                "the bucket 'new' takes its options from the backup",
                "the bucket 'names' takes some options from the backup, and keeps others that differ",
                "the bucket 'used' keeps its options; the backup's differ",
            ],
            RestoreText.Lines(report, isDryRun: false).Skip(1));
    }

    private static RestoreReport ReportOf(Func<RestoreOutcome, long> count) =>
        new("last", Backup, Records: 0, Behind: [])
        {
            Outcomes = Enum.GetValues<RestoreOutcome>().ToDictionary(outcome => outcome, count),
        };
}
