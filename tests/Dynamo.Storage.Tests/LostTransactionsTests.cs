using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Sqlite;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>A store that was killed, and whose write-ahead log is lost or damaged: the back end alone would serve what is left, and say nothing.</summary>
public abstract class LostTransactionsTests(string engineName) : IDisposable
{
    private const int Commits = 5;
    private const string LastCommit = "last-commit";
    private readonly StoreFolder _folder = new(engineName);

    public void Dispose()
    {
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task A_missing_log_is_noticed()
    {
        var killed = await KillAsync();
        File.Delete(LogOf(killed));
        AssertRefused(killed);
    }

    [Fact]
    public async Task A_log_that_is_damaged_or_cut_off_anywhere_is_noticed_and_left_as_it_is()
    {
        var killed = await KillAsync();
        var whole = File.ReadAllBytes(LogOf(killed));
        var random = new Random(1);
        for (var i = 0; i < 21; i++)
        {
            var at = random.Next(whole.Length);
            var log = whole.ToArray();
            if (i % 3 == 0) log[at] ^= 1;
            else if (i % 3 == 1) log.AsSpan(at).Clear();
            else log = log[..at];
            File.WriteAllBytes(LogOf(killed), log);
            AssertRefused(killed);
            Assert.Equal(log, File.ReadAllBytes(LogOf(killed)));
        }
        File.WriteAllBytes(LogOf(killed), whole);
        using var again = _folder.OpenIn(killed);
        Assert.Equal(Commits, again.Figures.Keys);
    }

    [Fact]
    public async Task An_old_copy_of_the_store_is_noticed()
    {
        using (var engine = _folder.Open()) await engine.StoreAsync([Put("old")]);
        var copy = _folder.CrashCopy();
        using (var engine = _folder.Open()) await engine.StoreAsync([Put("new")]);
        File.Copy(_folder.At(LastCommit), Path.Combine(copy, LastCommit), overwrite: true);
        AssertRefused(copy);
    }

    /// <summary>What was not synced when the machine crashed, nobody was told of.</summary>
    [Fact]
    public async Task A_last_transaction_that_was_cut_short_is_dropped()
    {
        using var engine = _folder.Open();
        await engine.StoreAsync([Put("kept")]);
        // From a copy: on Windows, ReadAllBytes fails on a file that is open for writing.
        var before = _folder.CrashCopy();
        var (number, end) = (File.ReadAllBytes(Path.Combine(before, LastCommit)), new FileInfo(LogOf(before)).Length);
        await engine.StoreAsync([Put("cut")]);
        var killed = _folder.CrashCopy();
        File.WriteAllBytes(Path.Combine(killed, LastCommit), number);
        using (var log = new FileStream(LogOf(killed), FileMode.Open)) log.SetLength(end + 100);
        using var again = _folder.OpenIn(killed);
        Assert.Equal((true, false), (Has(again, "kept"), Has(again, "cut")));
    }

    [Fact]
    public async Task Without_syncs_a_crash_of_the_machine_may_cost_the_last_transactions()
    {
        var killed = await KillAsync(StoreFolder.Settings with { SyncsCommits = false });
        File.WriteAllBytes(LogOf(killed), []);
        using var again = _folder.OpenIn(killed);
        Assert.False(again.Gaps.IsEmpty);
    }

    [LinuxFact]
    public async Task Without_syncs_a_crash_of_the_process_opens_no_gap_unless_the_last_commit_is_missing()
    {
        using var engine = _folder.Open(settings: StoreFolder.Settings with { SyncsCommits = false });
        await engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, engine.Gaps.Generation);
        var earlier = _folder.CrashCopy();
        await engine.StoreAsync([Put("last")]);

        Assert.False(MayHaveLostTail(_folder.CrashCopy()));
        Assert.True(MayHaveLostTail(earlier));

        // The files as a crash leaves them, judged by the witness of the running store.
        bool MayHaveLostTail(string copy)
        {
            var memory = new Backend.MemoryBudget(128 << 20);
            using var rows = new Disk.DataFolder(copy, memory).OpenBackend(_folder.Engine, Backend.OpenMode.ReadOnly);
            var stored = Store.StoreState.Read(rows)!;
            var witness = new Disk.SharedMemoryWitness(new Disk.DataFolder(_folder.Data, memory), stored.Owner);
            return new Store.StoreOptions("", stored.Owner, () => default) { Witness = witness }.MayHaveLostTail(stored);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_crash_of_a_store_that_does_not_sync_opens_a_gap(bool syncs)
    {
        var killed = await KillAsync(StoreFolder.Settings with { SyncsCommits = syncs });
        for (var start = 0; start < 2; start++)
            using (var again = _folder.OpenIn(killed)) Assert.Equal((syncs, syncs), (again.Gaps.IsEmpty, again.Gaps.IsNewStore));
        using var closed = _folder.Open();
        Assert.True(closed.Gaps.IsEmpty);
    }

    [Fact]
    public async Task A_store_that_is_marked_as_a_copy_starts_with_what_is_left_under_a_new_id_and_again_after_a_crash()
    {
        var killed = await KillAsync();
        File.Delete(LogOf(killed));
        File.WriteAllText(Path.Combine(killed, "is-a-copy"), "");
        using var again = _folder.OpenIn(killed, newId: 2);
        Assert.Equal((new StoreId(2), 0), (again.Store, again.Figures.Keys));
        _folder.OpenIn(_folder.CrashCopy(killed)).Dispose();
    }

    [Fact]
    public async Task A_folder_whose_store_was_taken_away_gets_a_new_one_and_warns_once()
    {
        var killed = await KillAsync();
        foreach (var file in Directory.GetFiles(killed).Where(f => Path.GetFileName(f) != LastCommit)) File.Delete(file);
        for (var start = 0; start < 2; start++)
            using (var again = _folder.OpenIn(killed)) Assert.Equal(0, again.Figures.Keys);
        Assert.StartsWith($"the store {killed} was missing or empty, though it had {Commits} transactions", Assert.Single(_folder.Log));
    }

    [Fact]
    public void A_first_store_warns_of_nothing()
    {
        using var engine = _folder.Open();
        Assert.Empty(_folder.Log);
    }

    /// <summary>The back end would remove the log, and begin an empty store.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_missing_database_beside_its_log_is_noticed(bool isEmptied)
    {
        var killed = await KillAsync();
        var store = Path.Combine(killed, _folder.Engine == "sqlite" ? "store.sqlite" : "CURRENT");
        var content = File.ReadAllBytes(store);
        if (isEmptied) File.WriteAllBytes(store, []);
        else File.Delete(store);
        Assert.Throws<StoreException>(() => _folder.OpenIn(killed));
        File.WriteAllBytes(store, content);
        using var again = _folder.OpenIn(killed);
        Assert.Equal(Commits, again.Figures.Keys);
    }

    [Fact]
    public async Task A_damaged_number_says_nothing()
    {
        var killed = await KillAsync();
        var number = File.ReadAllBytes(Path.Combine(killed, LastCommit));
        number[4] ^= 1;
        File.WriteAllBytes(Path.Combine(killed, LastCommit), number);
        using var again = _folder.OpenIn(killed);
        Assert.Equal(Commits, again.Figures.Keys);
    }

    [Fact]
    public async Task A_refused_copy_is_still_checked_when_the_mark_is_taken_back()
    {
        var killed = await KillAsync();
        var mark = Path.Combine(killed, "is-a-copy");
        File.WriteAllText(mark, "");
        Assert.Throws<StoreException>(() => _folder.OpenIn(killed, node: "n2"));
        File.Delete(mark);
        File.Delete(LogOf(killed));
        AssertRefused(killed);
    }

    [Fact]
    public async Task A_store_that_was_refused_for_another_reason_keeps_all_that_it_has()
    {
        var killed = await KillAsync();
        Assert.Contains("belongs to node 'n1'", Assert.Throws<StoreException>(() => _folder.OpenIn(killed, node: "n2")).Message, StringComparison.Ordinal);
        using var again = _folder.OpenIn(killed);
        Assert.Equal(Commits, again.Figures.Keys);
    }

    private string LogOf(string folder) => Directory.GetFiles(folder, _folder.Engine == "sqlite" ? "*-wal" : "*.log").Max()!;

    private static Mint Put(string key) => new(new RecordKey(StorageKey.Of(key)), Given.Write("x"), ConflictMode.Siblings);

    private static bool Has(IStorageEngine engine, string key) => !engine.Read(new RecordKey(StorageKey.Of(key))).Versions.IsEmpty;

    /// <summary>Also when it is tried again: whatever supervises a node starts it again.</summary>
    private void AssertRefused(string folder)
    {
        for (var i = 0; i < 2; i++) Assert.Matches("the store .* (has lost its last [0-9]+ transactions|no WAL files).*is-a-copy", Assert.Throws<StoreException>(() => _folder.OpenIn(folder)).Message);
    }

    /// <returns>The folder of a store that was killed after some commits.</returns>
    private async Task<string> KillAsync(SqliteSettings? settings = null)
    {
        using var engine = _folder.Open(settings: settings);
        if (settings is not null) await engine.CloseGapAsync(KeyRange.All.First, KeyRange.All.Last, engine.Gaps.Generation);
        for (var i = 0; i < Commits; i++) await engine.StoreAsync([Put($"key-{i}")]);
        return _folder.CrashCopy();
    }
}
