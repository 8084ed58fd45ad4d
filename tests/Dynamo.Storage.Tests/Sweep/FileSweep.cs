using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests.Sweep;

/// <summary>Removes, truncates and corrupts each file that the workload leaves after a crash or a clean shutdown.</summary>
internal static class FileSweep
{
    public static async Task<List<SweepCase>> CasesAsync(StoreFolder folder)
    {
        string crashed;
        using (var on = new SteppedStore(folder.Engine, folder.Data))
        {
            foreach (var step in Workload.Steps) await step(on);
            if (folder.Engine == "rocksdb") Assert.True(SpinWait.SpinUntil(() => HasFlushed(folder), Given.Long));
            crashed = folder.CrashCopy();
        }
        return
        [
            .. from image in (string[])[crashed, folder.CrashCopy()]
               from file in new DirectoryInfo(image).GetFiles().Where(f => f.Length > 0).OrderBy(f => f.Name)
               from harm in Harms((int)file.Length)
               select new SweepCase(
                   $"{folder.Engine} {(image == crashed ? "crashed" : "closed")} {file.Name} {harm.Name}",
                   () => RunAsync(folder, image, file.Name, harm.Apply)),
        ];
    }

    private static bool HasFlushed(StoreFolder folder) =>
        new DirectoryInfo(folder.Data).GetFiles("*.blob").Any(file => file is { Exists: true, Length: > 240_000 });

    private static IEnumerable<(string Name, Func<byte[], byte[]?> Apply)> Harms(int length)
    {
        yield return ("removed", _ => null);
        foreach (var at in (int[])[0, length / 7, length / 2, length * 5 / 6, length - 1])
        {
            yield return ($"cut at {at}", bytes => bytes[..at]);
            yield return ($"flipped at {at}", bytes => [.. bytes[..at], (byte)(bytes[at] ^ 1), .. bytes[(at + 1)..]]);
            yield return ($"zeroed from {at}", bytes => [.. bytes[..at], .. new byte[length - at]]);
        }
    }

    private static async Task<string> RunAsync(StoreFolder folder, string image, string name, Func<byte[], byte[]?> harm)
    {
        var copy = folder.CrashCopy(image);
        var file = Path.Combine(copy, name);
        if (harm(await File.ReadAllBytesAsync(file)) is { } bytes) await File.WriteAllBytesAsync(file, bytes);
        else File.Delete(file);
        var before = StoreFolder.Contents(copy);
        using var on = new SteppedStore(folder.Engine, copy);
        if (Fails(on.Reopen) is null)
        {
            var outcome = await CheckAsync(on, Workload.CheckRecords);
            var areKeysKnown = !on.Log.Exists(line => line.Contains("the keys from token", StringComparison.Ordinal));
            if (outcome == "has a gap" && areKeysKnown) Workload.CheckGapsAreTight(on.Store);
            return outcome;
        }
        Assert.Equal(before, StoreFolder.Contents(copy));

        await File.WriteAllTextAsync(Path.Combine(copy, "is-a-copy"), "");
        var isLog = Path.GetExtension(name) is ".log" or ".sqlite-wal";
        if (Fails(on.Reopen) is { } refusal) return isLog ? throw refusal : "refused";
        return "refused; as a copy " + await CheckAsync(on, store =>
        {
            Assert.True(store.Gaps.Covers(Workload.First) && store.Gaps.Covers(Workload.Last), "the copy has no gap");
            if (isLog) Assert.InRange(store.Figures.Keys, 30, 46);
        });
    }

    private static async Task<string> CheckAsync(SteppedStore on, Action<IStorageEngine> check)
    {
        check += Workload.CheckIndexes;
        for (var round = 0; Fails(() => check(on.Store)) is { } damage; round++)
        {
            if (round == 4) return (on.Store.Failure ?? on.Store.Warning) is null ? throw damage : "reports damage";
            on.CheckHealth();
        }
        on.CheckHealth();
        await on.Store.SetMetaAsync("after", [1]);
        return on.Store.Gaps.IsEmpty ? "whole" : "has a gap";
    }

    private static StoreException? Fails(Action act)
    {
        try
        {
            act();
            return null;
        }
        catch (StoreException e)
        {
            return e;
        }
    }
}
