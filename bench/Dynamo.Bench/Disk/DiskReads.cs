using System.Diagnostics;
using System.IO.MemoryMappedFiles;
using Dynamo.Bench.Processes;

namespace Dynamo.Bench.Disk;

/// <summary>Controls reads.c, which it preloads into all processes that this one starts afterwards.</summary>
internal sealed class DiskReads : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("dynamo-bench-reads-");
    private readonly MemoryMappedFile _file;
    private readonly MemoryMappedViewAccessor _shared;

    public DiskReads()
    {
        var (library, shared) = (Path.Combine(_folder.FullName, "reads.so"), Path.Combine(_folder.FullName, "shared"));
        var source = Path.Combine(AppContext.BaseDirectory, "Disk", "reads.c");
        try
        {
            using var compiler = Servers.Start(new ProcessStartInfo("cc", ["-shared", "-fPIC", "-O1", source, "-o", library]));
            compiler.WaitForExit();
            if (compiler.ExitCode != 0) throw new BenchException($"cc cannot compile {source}");
        }
        catch (BenchException)
        {
            _folder.Delete(recursive: true);
            throw;
        }
        _file = MemoryMappedFile.CreateFromFile(shared, FileMode.CreateNew, mapName: null, 4 * sizeof(long));
        _shared = _file.CreateViewAccessor();
        Environment.SetEnvironmentVariable("DYNAMO_BENCH_READS", shared);
        Environment.SetEnvironmentVariable("LD_PRELOAD", library);
    }

    /// <summary>The direct or delayed reads of all nodes so far.</summary>
    public long Count => _shared.ReadInt64(3 * sizeof(long)) == 0
        ? _shared.ReadInt64(2 * sizeof(long))
        : throw new BenchException($"the file system of {Path.GetTempPath()} refuses direct reads: set TMPDIR");

    public void Use(bool isDirect, int delayMicroseconds)
    {
        _shared.Write(0, isDirect ? 1L : 0L);
        _shared.Write(sizeof(long), (long)delayMicroseconds);
    }

    public void Dispose()
    {
        Environment.SetEnvironmentVariable("LD_PRELOAD", null);
        _shared.Dispose();
        _file.Dispose();
        _folder.Delete(recursive: true);
    }
}
