using System.Runtime.InteropServices;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests.Sweep;

/// <summary>Fails each system call of the workload in turn. The process must have faults.c preloaded.</summary>
internal static partial class CallSweep
{
    private const string Library = "faults";

    private enum Call { None, Read, Write, Sync, Rename, Open }

    private enum Error { None, EIO = 5, ENOSPC = 28 }

    public static async Task<List<SweepCase>> CasesAsync(string engine)
    {
        var cases = new List<SweepCase>();
        foreach (var call in Enum.GetValues<Call>().Skip(1))
        {
            var (_, calls) = await RunAsync(engine, call, int.MaxValue, lasts: false, Error.None);
            Assert.True(calls > 0, $"no {call} call was intercepted");
            cases.AddRange(
                from nth in Enumerable.Range(1, calls)
                from lasts in (bool[])[false, true]
                from error in call == Call.Read ? [Error.EIO] : (Error[])[Error.EIO, Error.ENOSPC]
                select new SweepCase(
                    $"{engine} {call} {nth} {error} {(lasts ? "until lifted" : "once")}",
                    async () => (await RunAsync(engine, call, nth, lasts, error)).Outcome));
        }
        return cases;
    }

    /// <summary>The workload meets this order of events only in a race.</summary>
    public static SweepCase OptionAfterManifestFailure { get; } = new("rocksdb sets an option after a failed manifest sync", () =>
    {
        using var folder = new StoreFolder();
        folder.Open().Dispose();
        using (var rows = new RocksDbBackend(folder.Data, new(512 << 20), OpenMode.Writable))
        {
            // A compaction that the open has started would otherwise race with the next one for the fault.
            rows.Compact(spareBytes: 0);
            var batch = new RowBatch();
            batch.Values.Byte(7);
            batch.Put(Table.Meta, [255]);
            rows.Write(batch, sync: true);
            using var fault = new Fault(folder.At("MANIFEST"), Call.Sync, 1, 1, Error.EIO);
            Assert.Throws<StoreException>(() => rows.Compact(spareBytes: 0));
            fault.Lift();
            rows.SetCompactions(CompactionMode.Manual);
        }
        using var reopened = new RocksDbBackend(folder.Data, new(512 << 20), OpenMode.ReadOnly);
        Assert.Equal([7], reopened.Get(Table.Meta, [255]));
        return Task.FromResult("whole");
    });

    private static async Task<(string Outcome, int Calls)> RunAsync(
        string engine, Call call, int nth, bool lasts, Error error)
    {
        using var temp = new TempFolder();
        using var on = new SteppedStore(engine, temp.At("data"));
        using var fault = new Fault(temp.At("data"), call, nth, lasts ? int.MaxValue : nth, error);
        var failedSteps = 0;
        foreach (var step in Workload.Steps)
        {
            try
            {
                await step(on);
            }
            // A background job can report the fault to a later step.
            catch (StoreException) when (fault.Calls >= nth && ++failedSteps <= 2)
            {
                Lift(on, fault);
                await step(on);
            }
        }
        Lift(on, fault);
        Check(on);
        on.Reopen();
        Check(on);
        var outcome = fault.Calls < nth ? "not reached" : failedSteps > 0 ? "failed a step" : "absorbed";
        return (outcome, fault.Calls);
    }

    // The first recovery runs while the fault lasts.
    private static void Lift(SteppedStore on, Fault fault)
    {
        on.CheckHealth();
        fault.Lift();
        on.CheckHealth();
    }

    private static void Check(SteppedStore on)
    {
        Assert.Null(on.Log.Find(line => line.Contains("damaged", StringComparison.Ordinal)));
        Assert.Null(on.Store.Failure);
        Assert.True(on.Store.Gaps.IsEmpty, "an I/O error opened a gap");
        Workload.CheckRecords(on.Store);
        Workload.CheckIndexes(on.Store);
    }

    [LibraryImport(Library, StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint faults_arm(string folder, Call call, int first, int last, Error error);

    [LibraryImport(Library)]
    private static partial void faults_lift(nint fault);

    [LibraryImport(Library)]
    private static partial int faults_calls(nint fault);

    /// <summary>Counts the calls of one kind on the files under a path, and fails those from first to last.</summary>
    private sealed class Fault : IDisposable
    {
        private readonly nint _handle;

        public Fault(string path, Call call, int first, int last, Error error)
        {
            _handle = faults_arm(path, call, first, last, error);
            Assert.True(_handle != 0, "faults.c has no free slot");
        }

        public int Calls => faults_calls(_handle);

        public void Lift() => faults_lift(_handle);

        public void Dispose() => Lift();
    }
}
