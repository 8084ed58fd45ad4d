using Dynamo.Cli.Input;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

internal static class ExportFile
{
    /// <summary>Writes a file, or standard output for "-". An old file is replaced only by a complete one.</summary>
    /// <param name="isComplete">Asked after the write. An incomplete export is kept under another name.</param>
    /// <param name="isEmpty">Asked after the write. An export without records keeps the old file under another name.</param>
    /// <returns>The path of the export, and that of the old file if it was kept.</returns>
    public static async Task<(string Path, string? Kept)> WriteAsync(
        string path, Func<Stream, Task> write, Func<bool>? isComplete = null, Func<bool>? isEmpty = null)
    {
        if (path.Length == 0 || Directory.Exists(path)) throw new UsageException($"'{path}' is not a file name");
        Func<Stream, Task> fill = Compression.OfPath(path) is { } format ? output => CompressAsync(output, format, write) : write;
        if (path == "-")
        {
            await using var output = StandardOutput.Open();
            await fill(output);
            return (path, null);
        }
        // A rename would replace a device, FIFO or link. The first two report a length of zero.
        return new FileInfo(path) is { LinkTarget: not null } or { Exists: true, Length: 0 }
            ? (path, await WriteInPlaceAsync(path, fill, isEmpty)) : await ReplaceAsync(path, fill, isComplete, isEmpty);
    }

    private static async Task<(string Path, string? Kept)> ReplaceAsync(
        string path, Func<Stream, Task> fill, Func<bool>? isComplete, Func<bool>? isEmpty)
    {
        var written = $"{path}.{Environment.ProcessId}.partial";
        var output = Open(written, FileMode.Create, path);
        try
        {
            await using (output)
            {
                await fill(output);
                output.Flush(flushToDisk: true);
            }
            if (isComplete?.Invoke() == false) path = Beside(path, "incomplete");
            var kept = isEmpty?.Invoke() == true ? PlaceToKeep(path, await File.ReadAllBytesAsync(written)) : null;
            if (kept is null) File.Move(written, path, overwrite: true);
            else File.Replace(written, path, kept);
            return (path, kept);
        }
        finally
        {
            File.Delete(written);
        }
    }

    /// <returns>The path of the former content's copy; null: none was needed.</returns>
    private static async Task<string?> WriteInPlaceAsync(string path, Func<Stream, Task> fill, Func<bool>? isEmpty)
    {
        await using var file = Open(path, FileMode.OpenOrCreate, path);
        if (file is not { CanSeek: true, Length: > 0 })
        {
            await fill(file);
            return null;
        }
        await using var output = new DeferredTruncation(file);
        await fill(output);
        var kept = isEmpty?.Invoke() == true && output.Held is { } export ? PlaceToKeep(path, export) : null;
        if (kept is not null) File.Copy(path, kept);
        output.Truncate();
        return kept;
    }

    /// <summary>An unused name for the file that an empty export is about to replace.</summary>
    /// <returns>Null: nothing would be lost, because the file is missing, has no content, or equals the export.</returns>
    private static string? PlaceToKeep(string path, byte[] export)
    {
        if (!File.Exists(path) || IsEmptyOrEqual(path, export)) return null;
        var kept = Beside(path, "replaced");
        for (var number = 2; Path.Exists(kept); number++) kept = Beside(path, $"replaced-{number}");
        return kept;
    }

    private static bool IsEmptyOrEqual(string path, byte[] content)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var start = new byte[content.Length + 1];
        var length = file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        return length == 0 || start.AsSpan(0, length).SequenceEqual(content);
    }

    // A prefix, because import tells the format by the extension.
    private static string Beside(string path, string prefix) =>
        Path.Join(Path.GetDirectoryName(path), $"{prefix}-{Path.GetFileName(path)}");

    private static async Task CompressAsync(Stream output, Compression format, Func<Stream, Task> write)
    {
        await using (var compressor = format.Compress(output)) await write(compressor);
        if (output is { CanSeek: true, Position: 0 } or DeferredTruncation { Held: [] }) await output.WriteAsync(format.Empty);
    }

    private static FileStream Open(string written, FileMode mode, string path)
    {
        try
        {
            return new FileStream(written, mode, FileAccess.Write, FileShare.ReadWrite);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"cannot write {path}: {e.Message}");
        }
    }
}
