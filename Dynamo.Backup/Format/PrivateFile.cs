namespace Dynamo.Backup.Format;

internal static class PrivateFile
{
    /// <summary>Creates an unbuffered file that only its owner can read, whatever the application's umask.</summary>
    public static FileStream Create(string path, FileOptions options = FileOptions.None)
    {
        var open = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.ReadWrite, BufferSize = 0, Options = options };
        if (!OperatingSystem.IsWindows()) open.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        return new FileStream(path, open);
    }

    public static void Write(string path, byte[] content)
    {
        using var file = Create(path);
        file.Write(content);
    }

    /// <summary>Opens a file whose reads stay on the caller's thread, as the writes do, so the simulation can replay them.</summary>
    public static Stream OpenRead(string path) => new BlockingFile(path);

    private sealed class BlockingFile(string path) : FileStream(path, FileMode.Open, FileAccess.Read)
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<int>(cancellationToken) : new(Read(buffer.Span));
    }
}
