using System.Diagnostics;

namespace Dynamo.Cluster.Tests;

/// <summary>A small file system in memory for one folder: it can be full without filling the machine's disk.</summary>
internal sealed class SmallDisk : IDisposable
{
    private readonly string _folder;

    public SmallDisk(string folder, int megabytes)
    {
        _folder = Directory.CreateDirectory(folder).FullName;
        Run("mount", "-t", "tmpfs", "-o", $"size={megabytes}m", "tmpfs", _folder);
    }

    /// <summary>Why no file system can be mounted; null: it can.</summary>
    public static string? WhyNot { get; } =
        !OperatingSystem.IsLinux() ? "needs Linux to mount a small file system"
        : Environment.UserName != "root" ? "needs root to mount a small file system"
        : WhyNoMount();

    private string Filler => Path.Combine(_folder, "filler");

    /// <summary>Takes all the room that is left.</summary>
    public void Fill()
    {
        using var filler = new FileStream(Filler, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        var block = new byte[1 << 20];
        for (var size = block.Length; size >= 4096;)
        {
            try
            {
                filler.Write(block, 0, size);
            }
            catch (IOException)
            {
                size /= 2;
            }
        }
    }

    public void Free() => File.Delete(Filler);

    /// <summary>Deletes all files.</summary>
    public void Wipe()
    {
        foreach (var file in Directory.GetFiles(_folder)) File.Delete(file);
        foreach (var folder in Directory.GetDirectories(_folder)) Directory.Delete(folder, recursive: true);
    }

    // Lazily: a process that was just killed may still hold a file.
    public void Dispose() => Run("umount", "--lazy", _folder);

    // Not even root may in most containers.
    private static string? WhyNoMount()
    {
        var folder = Directory.CreateTempSubdirectory("small-disk").FullName;
        try
        {
            new SmallDisk(folder, 1).Dispose();
            return null;
        }
        catch (IOException e)
        {
            return $"a small file system cannot be mounted: {e.Message}";
        }
        finally
        {
            Directory.Delete(folder);
        }
    }

    public static void Run(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0) throw new IOException($"{program} {string.Join(' ', arguments)}: {errors.Trim()}");
    }
}
