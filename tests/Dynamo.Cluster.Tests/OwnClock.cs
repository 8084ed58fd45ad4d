namespace Dynamo.Cluster.Tests;

/// <summary>
/// A wall clock for a single process, which can step while it runs: the system's clock_gettime is replaced by a few lines of C, which a compiler on this machine
/// makes into a library, and which add what they read in a file. The monotonic clock stays.
/// </summary>
internal sealed class OwnClock
{
    private const string Source = """
        #define _GNU_SOURCE
        #include <fcntl.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>

        static volatile long *lead;

        __attribute__((constructor)) static void read_lead(void)
        {
            int file = open(getenv("CLOCK_LEAD_SECONDS"), O_RDONLY);
            void *mapped = mmap(0, sizeof(long), PROT_READ, MAP_SHARED, file, 0);
            if (mapped != MAP_FAILED) lead = mapped;
        }

        int clock_gettime(clockid_t clock, struct timespec *now)
        {
            int result = (int)syscall(SYS_clock_gettime, clock, now);
            if (result == 0 && lead && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) now->tv_sec += *lead;
            return result;
        }
        """;

    private readonly string _leadFile;

    private OwnClock(string leadFile, string library)
    {
        _leadFile = leadFile;
        Variables = new Dictionary<string, string> { ["LD_PRELOAD"] = library, ["CLOCK_LEAD_SECONDS"] = leadFile };
    }

    /// <summary>Why no process can have its own clock on this machine; null: it can.</summary>
    public static string? WhyNot { get; } = PreloadedLibrary.WhyNot("set the clock of one process ahead");

    /// <summary>The environment variables of the process.</summary>
    public IReadOnlyDictionary<string, string> Variables { get; }

    /// <summary>Makes a clock that is right so far.</summary>
    /// <param name="folder">For the library and the lead.</param>
    public static async Task<OwnClock> InAsync(string folder)
    {
        var library = await PreloadedLibrary.CompileAsync(folder, "clock", Source);
        var clock = new OwnClock(Path.Combine(folder, "clock-lead"), library);
        clock.Step(TimeSpan.Zero);
        return clock;
    }

    /// <summary>Sets how far the clock is ahead of the system's; negative: behind.</summary>
    public void Step(TimeSpan lead)
    {
        // In place: the process has the file mapped.
        using var file = new FileStream(_leadFile, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        file.Write(BitConverter.GetBytes((long)lead.TotalSeconds));
    }
}

/// <summary>A test that sets the clock of a process ahead. Where that cannot be done it is skipped, and says why.</summary>
[AttributeUsage(AttributeTargets.Method)]
public sealed class OwnClockFactAttribute : FactAttribute
{
    public OwnClockFactAttribute() => Skip ??= OwnClock.WhyNot;
}
