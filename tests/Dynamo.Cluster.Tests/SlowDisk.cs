namespace Dynamo.Cluster.Tests;

/// <summary>Delays the syncs of the files in one folder, in each process that has the <see cref="Variables"/>.</summary>
internal sealed class SlowDisk
{
    private const string Source = """
        #define _GNU_SOURCE
        #include <stdio.h>
        #include <stdlib.h>
        #include <string.h>
        #include <sys/syscall.h>
        #include <unistd.h>

        static int delay_ms(void)
        {
            int ms = 0;
            FILE *file = fopen(getenv("SYNC_DELAY_FILE"), "r");
            if (!file) return 0;
            if (fscanf(file, "%d", &ms) != 1) ms = 0;
            fclose(file);
            return ms;
        }

        static int sync_late(long call, int descriptor)
        {
            char link[64], path[4096] = {0};
            snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
            if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, getenv("SYNC_DELAY_FOLDER")))
                for (int waited = 0; waited < delay_ms(); waited += 10) usleep(10000);
            return (int)syscall(call, descriptor);
        }

        int fsync(int descriptor) { return sync_late(SYS_fsync, descriptor); }

        int fdatasync(int descriptor) { return sync_late(SYS_fdatasync, descriptor); }
        """;

    private readonly string _delayFile;

    private SlowDisk(string delayFile, string library, string dataDir)
    {
        _delayFile = delayFile;
        Variables = new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = library,
            ["SYNC_DELAY_FILE"] = delayFile,
            ["SYNC_DELAY_FOLDER"] = dataDir,
        };
    }

    public static string? WhyNot { get; } = PreloadedLibrary.WhyNot("slow the disk of one node");

    public IReadOnlyDictionary<string, string> Variables { get; }

    /// <summary>Makes a disk that is fast so far.</summary>
    /// <param name="folder">For the library and the delay.</param>
    public static async Task<SlowDisk> InAsync(string folder, string dataDir) =>
        new(Path.Combine(folder, "sync-delay"), await PreloadedLibrary.CompileAsync(folder, "syncs", Source), dataDir);

    /// <summary>Applies to the syncs in progress too.</summary>
    public void Delay(TimeSpan time) => File.WriteAllText(_delayFile, $"{(int)time.TotalMilliseconds}");
}

[AttributeUsage(AttributeTargets.Method)]
public sealed class SlowDiskFactAttribute : FactAttribute
{
    public SlowDiskFactAttribute() => Skip ??= SlowDisk.WhyNot;
}
