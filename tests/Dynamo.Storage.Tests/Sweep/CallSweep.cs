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
            await RunAsync(engine, call, int.MaxValue, lasts: false, Error.None);
            Assert.True(faults_calls() > 0, $"no {call} call was intercepted");
            cases.AddRange(
                from nth in Enumerable.Range(1, faults_calls())
                from lasts in (bool[])[false, true]
                from error in call == Call.Read ? [Error.EIO] : (Error[])[Error.EIO, Error.ENOSPC]
                select new SweepCase(
                    $"{engine} {call} {nth} {error} {(lasts ? "until lifted" : "once")}",
                    () => RunAsync(engine, call, nth, lasts, error)));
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
            var batch = new RowBatch();
            batch.Values.Byte(7);
            batch.Put(Table.Meta, [255]);
            rows.Write(batch, sync: true);
            faults_arm(folder.At("MANIFEST"), Call.Sync, 1, 1, Error.EIO);
            Assert.Throws<StoreException>(() => rows.Compact(spareBytes: 0));
            faults_lift();
            rows.SetCompactions(CompactionMode.Manual);
        }
        using var reopened = new RocksDbBackend(folder.Data, new(512 << 20), OpenMode.ReadOnly);
        Assert.Equal([7], reopened.Get(Table.Meta, [255]));
        return Task.FromResult("whole");
    });

    private static async Task<string> RunAsync(string engine, Call call, int nth, bool lasts, Error error)
    {
        using var temp = new TempFolder();
        using var on = new SteppedStore(engine, temp.At("data"));
        faults_arm(temp.At("data"), call, nth, lasts ? int.MaxValue : nth, error);
        var failedSteps = 0;
        foreach (var step in Workload.Steps)
        {
            try
            {
                await step(on);
            }
            // A background job can report the fault to a later step.
            catch (StoreException) when (faults_calls() >= nth && ++failedSteps <= 2)
            {
                Lift(on);
                await step(on);
            }
        }
        Lift(on);
        Check(on);
        on.Reopen();
        Check(on);
        return faults_calls() < nth ? "not reached" : failedSteps > 0 ? "failed a step" : "absorbed";
    }

    // The first recovery runs while the fault lasts.
    private static void Lift(SteppedStore on)
    {
        on.CheckHealth();
        faults_lift();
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
    private static partial void faults_arm(string folder, Call call, int first, int last, Error error);

    [LibraryImport(Library)]
    private static partial void faults_lift();

    [LibraryImport(Library)]
    private static partial int faults_calls();
}
