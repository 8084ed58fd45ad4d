using System.Diagnostics;
using Dynamo.Core.Ring;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Disk;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class BudgetTests
{
    [Theory]
    [InlineData(4096, 512, true, "dynamo.memory is 4096 MiB, but the process is limited to 512 MiB")]
    [InlineData(4096, 3900, false, "dynamo.memory is 4096 MiB, but the machine has 3900 MiB")]
    [InlineData(512, 512, true, null)]
    public void A_budget_above_the_machine_is_warned_of(long budgetMiB, long machineMiB, bool isLimit, string? warning) =>
        Assert.Equal(warning, new MachineMemory(machineMiB << 20, isLimit).WhyTooSmall(budgetMiB << 20)?.Split(", so")[0]);

    [Theory]
    [InlineData(75, false, 2000)]
    [InlineData(90, false, 2000)]
    [InlineData(30, false, 800)]
    [InlineData(90, true, 1000)]
    [InlineData(30, true, 800)]
    public void A_heap_limit_never_raises_the_budget(int percent, bool isMachine, long budgetMiB)
    {
        const long total = 2000L << 20;

        Assert.Equal(budgetMiB, MachineMemory.Of(total / 100 * percent, total, isMachine).ForServer >> 20);
    }

    [Theory]
    [InlineData(24576, false, 12288, 4096, 1024)]
    [InlineData(1536, false, 768, 256, 768)]
    [InlineData(6144, true, 6144, 2048, 1024)]
    [InlineData(200, true, 200, 128, 128)]
    [InlineData(100, true, 100, 100, 100)]
    public void Memory_follows_the_machine(long mebibytes, bool isLimit, long server, long oneOfThree, long embedded)
    {
        var memory = new MachineMemory(mebibytes << 20, isLimit);

        Assert.Equal(
            (server, oneOfThree, embedded), (memory.ForServer >> 20, memory.ForOneOf(3) >> 20, memory.ForEmbedded >> 20));
    }

    [Theory]
    [InlineData(2, 1000, 2, 1280)]
    [InlineData(8, 1000, 8, 5120)]
    [InlineData(8, 30, 4, 2816)]
    [InlineData(8, 10, 2, 1280)]
    public void The_reserve_covers_all_compactions_that_run_at_once(int processors, long diskGiB, int jobs, long reserveMiB)
    {
        var memory = new MemoryBudget(8L << 30) { Processors = processors, DiskBytes = diskGiB << 30 };

        Assert.Equal((jobs, reserveMiB), (memory.BackgroundJobs, (memory.ReserveBytes + memory.ParallelReserveBytes) >> 20));
    }

    [Fact]
    public void Health_checks_add_up_the_files_only_now_and_then()
    {
        using var folder = new TempFolder();
        var options = new StoreOptions("rocksdb", new StoreOwner("c", "n1"), () => default);
        var monitor = new SpaceMonitor(new DataFolder(folder.At(""), new MemoryBudget(512 << 20)), options);
        using var backend = new MemoryBackend();
        monitor.Check(backend);
        var measured = monitor.Space;

        monitor.Check(backend);
        Assert.Same(measured, monitor.Space);
        for (var i = 0; i < 120; i++) monitor.Check(backend);
        Assert.NotSame(measured, monitor.Space);
    }

    [Fact]
    public void A_node_outside_the_server_program_counts_as_embedded() =>
        Assert.Equal(MachineMemory.Current.ForEmbedded, MemoryBudget.Auto.Bytes);

    [Fact]
    public void An_embedded_node_keeps_its_caches_small_unless_it_is_given_a_budget()
    {
        var auto = new StorageSettings("rocksdb", StoreFolder.Settings);
        var given = auto with { MemoryBytes = auto.MemoryBytes };

        Assert.Equal((true, false), (auto.Memory.IsGuest, given.Memory.IsGuest));
    }

    [Fact]
    public async Task A_store_opens_with_a_budget_far_above_the_machine()
    {
        using var folder = new StoreFolder();
        var settings = new StorageSettings("rocksdb", StoreFolder.Settings with { DataDir = folder.Data });

        using var store = StorageEngines.Open(settings with { MemoryBytes = 1L << 40 }, "c", new NodeId("n1"));
        await store.NameAsync("name", [7]);

        Assert.Equal([7], store.GetMeta("name"));
    }

    [Fact]
    public async Task A_compaction_writes_no_faster_than_its_rate()
    {
        using var folder = new StoreFolder();
        var settings = new StorageSettings("rocksdb", StoreFolder.Settings with { DataDir = folder.Data });
        using var store = StorageEngines.Open(settings with { CompactionRate = 1 << 20 }, "c", new NodeId("n1"));
        await store.NameAsync("uncompressed", new byte[700 << 10]);

        var clock = Stopwatch.StartNew();
        await store.CompactAsync();

        Assert.True(clock.ElapsedMilliseconds >= 400, $"{clock.ElapsedMilliseconds} ms");
    }
}
