namespace Dynamo.Cli.Shared;

/// <summary>Replaces a small file by a rename, so that a crash leaves the old content or the new.</summary>
internal static class AtomicFile
{
    /// <param name="path">The file, or a link to it.</param>
    /// <param name="content">The new content.</param>
    /// <param name="create">Creates the new file with its permissions. Null: it gets those of the old file.</param>
    public static void Write(string path, ReadOnlySpan<byte> content, Func<string, FileStream>? create = null)
    {
        var target = TargetOf(path);
        var partial = PartialOf(target);
        // A killed run may have left one.
        File.Delete(partial);
        using (var stream = create is null ? CreateLike(target, partial) : create(partial))
        {
            stream.Write(content);
            stream.Flush(flushToDisk: true);
        }
        File.Move(partial, target, overwrite: true);
    }

    /// <summary>Throws what <see cref="Write"/> would if the file's folder cannot be written.</summary>
    public static void CheckWritable(string path)
    {
        var partial = PartialOf(TargetOf(path));
        File.Delete(partial);
        File.Open(partial, FileMode.CreateNew).Dispose();
        File.Delete(partial);
    }

    /// <summary>The file that a write replaces. A rename would replace a symbolic link itself.</summary>
    public static string TargetOf(string path)
    {
        var given = new FileInfo(path);
        return given.LinkTarget is null ? given.FullName : given.ResolveLinkTarget(returnFinalTarget: true)!.FullName;
    }

    private static string PartialOf(string target) => $"{target}.partial";

    private static FileStream CreateLike(string target, string partial)
    {
        var stream = File.Open(partial, FileMode.CreateNew, FileAccess.Write);
        if (!OperatingSystem.IsWindows() && File.Exists(target))
            File.SetUnixFileMode(stream.SafeFileHandle, File.GetUnixFileMode(target));
        return stream;
    }
}
