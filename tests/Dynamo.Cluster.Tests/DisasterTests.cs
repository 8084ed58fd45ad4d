namespace Dynamo.Cluster.Tests;

/// <summary>The commands of docs/operate/disasters.md, pasted into a shell beside three real nodes.</summary>
[Collection(Crowd.Clusters)]
public sealed class DisasterTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    // CloneTests runs the commands of the last section.
    private static readonly string[] Blocks =
        TutorialTests.Blocks(
            File.ReadAllText(Path.Combine(TutorialTests.RootOf(), "docs", "operate", "disasters.md"))
                .Split("## Clone a cluster\n")[0], "sh");

    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    public async Task One_volume_is_left_and_then_a_lost_cluster_is_rebuilt()
    {
        await FoundAsync();
        await ShellAsync("dynamo admin backup backups");
        await RestartAsync("n1 n3", "rm -r $data");
        await AwaitAsync("dynamo admin status", "acknowledged writes may be lost");
        await AwaitAsync("dynamo admin backup backups --keep 1", "pruning keeps the last backup from before");
        Assert.Equal(2, Directory.GetFiles(Path.Combine(_dynamo.Folder, "backups", "backups"), "2*.json").Length);
        await FinishAsync();
        Assert.Equal("apple\n", await ShellAsync("dynamo get early"));

        await RestartAsync("n1 n2 n3", "rm -r $data");
        await ShellAsync(Block("admin restore"));
        Assert.Equal("apple\n", await ShellAsync("dynamo get early"));
    }

    [Fact]
    public async Task An_original_disk_adds_its_writes_to_a_recovery_from_copies()
    {
        await FoundAsync();
        await RestartAsync("n1 n2 n3", "cp -a $data copy-$node");
        await ShellAsync("dynamo put late pear --w 3");
        await RestartAsync("n1 n2 n3", $"mv $data original-$node; mv copy-$node $data; {Block("is-a-copy")}");
        await AwaitAsync("dynamo admin status", "had no complete replica left");
        await FinishAsync();
        await ShellAsync("dynamo put since plum");
        await ReapAsync();

        var refused = await PasteAsync(RestartLines("n3", "rm -r $data; mv original-$node $data"));
        Assert.Contains("node n3 (is rejected by most of its ring", refused.Errors, StringComparison.Ordinal);
        await AwaitAsync("dynamo admin status", "the contacts belong to different clusters");
        await RestartAsync("n3", Block("is-a-copy"));

        await AwaitAsync("dynamo get late --r 3; dynamo get since", "pear\nplum\n");
    }

    [Fact]
    public async Task Set_aside_records_are_counted_and_served_again()
    {
        await FoundAsync();
        await SetOriginalsAsideAsync();

        await RestoreOnlyCopyAsync();

        Assert.Equal("pear\n", await ShellAsync("dynamo get late"));
    }

    [Fact]
    public async Task A_disk_that_cannot_rejoin_is_salvaged_and_merged()
    {
        await FoundAsync();
        var salvage = Block("salvage");
        var refusal = await PasteAsync($"data=.dynamo/data/n3; {salvage}");
        Assert.Equal((3, true), (refusal.Status, refusal.Errors.Contains("a node runs on", StringComparison.Ordinal)));
        await RestartAsync("n1 n2 n3", "mv $data volume-$node");
        await AwaitAsync("dynamo put late pear && echo stored", "stored");

        var printed = await ShellAsync($"data=volume-n3; {salvage}");
        await ShellAsync(printed[printed.IndexOf("dynamo admin restore", StringComparison.Ordinal)..]);

        Assert.Equal("apple\npear\n", await ShellAsync("dynamo get early; dynamo get late"));
        Assert.Contains("may use no bucket", await ShellAsync("dynamo admin grants"), StringComparison.Ordinal);
    }

    [OldProgramsFact]
    public async Task An_upgrade_guards_the_set_aside_records_and_continues_the_backups_of_the_last_release()
    {
        _dynamo.Program = Path.Combine(OldProgramsFactAttribute.Folder!, "dynamo");
        await FoundAsync();
        await ShellAsync("dynamo admin backup backups; dynamo put early fig --w 3; dynamo admin backup backups");
        await SetOriginalsAsideAsync();
        _dynamo.Program = Programs.Cli;

        await RestartAsync("n1", "true");

        await RestoreOnlyCopyAsync();
        await ShellAsync("dynamo admin old-records n2 --discard; dynamo admin backup backups --keep 1");
        Assert.Single(Directory.GetFiles(Path.Combine(_dynamo.Folder, "backups", "backups"), "2*.json"));
        await RestartAsync("n1 n2 n3", "rm -r $data");
        await ShellAsync(Block("admin restore"));
        Assert.Equal("fig\npear\n", await ShellAsync("dynamo get early; dynamo get late"));
    }

    private static string Block(string part) => Blocks.Single(block => block.Contains(part, StringComparison.Ordinal))
        .Replace("/var/lib/dynamo/data", "$data", StringComparison.Ordinal).Replace("/mnt/", "", StringComparison.Ordinal);

    // The cluster goes on from an unmarked snapshot of n1, so the only disks with a later write become old.
    private async Task SetOriginalsAsideAsync()
    {
        await RestartAsync("n1", "cp -a $data copy-$node");
        await ShellAsync("dynamo put late pear --w 3");
        await RestartAsync("n1 n2 n3", "mv $data original-$node; [ $node != n1 ] || mv copy-$node $data");
        await FinishAsync();
        await ReapAsync();
        await RestartAsync("n2 n3", "rm -r $data; mv original-$node $data");
        await AwaitAsync("dynamo admin status", "old-records n2", "old-records n3");
    }

    private async Task RestoreOnlyCopyAsync()
    {
        await AwaitAsync("dynamo admin status", "old-records n3 --restore");
        await AwaitAsync(Block("old-records n3\n"), "2 records set aside, 1 on no replica");
        Assert.Equal(2, (await PasteAsync(Block("--discard"))).Status);
        await ShellAsync(Block("--restore"));
        await FinishAsync();
    }

    private async Task FoundAsync()
    {
        await ShellAsync($"\"$program\" up --nodes 3 --detach --port {Cli.FreePorts(3)} --set dynamo.tombstones.grace=4s");
        await AwaitAsync("dynamo put early apple --w 3 && echo stored", "stored");
    }

    // Five roll calls pass meanwhile, so every disk that is detached becomes old.
    private async Task ReapAsync()
    {
        await AwaitAsync("dynamo put k v --bucket scratch; dynamo delete k --bucket scratch; echo deleted", "deleted");
        await AwaitAbsenceAsync("dynamo admin buckets", "scratch");
    }

    private async Task FinishAsync()
    {
        await AwaitAbsenceAsync("dynamo admin status || true", "refilling");
        await AwaitAsync(Block("accept-losses"), "and the possible loss");
        await AwaitAbsenceAsync("dynamo admin status || true", "accept-losses");
    }

    private Task<string> RestartAsync(string nodes, string changeDisk) => ShellAsync(RestartLines(nodes, changeDisk));

    private static string RestartLines(string nodes, string changeDisk) => $"""
        "$program" down
        for node in {nodes}; do data=.dynamo/data/$node; {changeDisk}
        done
        "$program" up --detach
        """;

    private Task AwaitAsync(string lines, params string[] texts) => Waiting.UntilAsync(
        async () => await PasteAsync(lines) is var said && texts.All((said.Output + said.Errors).Contains), Limit, texts[0]);

    private Task AwaitAbsenceAsync(string lines, string text) => Waiting.UntilAsync(
        async () => !(await ShellAsync($"({lines}) 2>&1")).Contains(text, StringComparison.Ordinal), Limit,
        $"the end of {text}");

    private async Task<string> ShellAsync(string lines)
    {
        var outcome = await PasteAsync(lines);
        Assert.True(outcome.Status == 0, $"{lines}: {outcome.Output}{outcome.Errors}");
        return outcome.Output;
    }

    private Task<Outcome> PasteAsync(string lines) => _dynamo.PasteAsync($$"""
        program='{{_dynamo.Program}}'
        dynamo() { "$program" "$@" --timeout 30s; }
        {{lines}}
        """);
}
