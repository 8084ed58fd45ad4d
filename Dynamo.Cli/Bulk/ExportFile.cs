using System.IO.Compression;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

internal static class ExportFile
{
    /// <summary>Writes a file, or standard output for "-". An old file is replaced only by a complete one.</summary>
    public static async Task WriteAsync(string path, Func<Stream, Task> write)
    {
        if (path.Length == 0 || Directory.Exists(path)) throw new UsageException($"'{path}' is not a file name");
        // A rename would replace a device, FIFO or link. The first two report a length of zero.
        var isDirect = path == "-" || new FileInfo(path) is { LinkTarget: not null } or { Exists: true, Length: 0 };
        var written = isDirect ? path : $"{path}.{Environment.ProcessId}.partial";
        var output = path == "-" ? StandardOutput.Open() : Create(written, path);
        try
        {
            await using (output)
            {
                if (FileFormat.IsGzip(path))
                {
                    await using var gzip = new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true);
                    await write(gzip);
                }
                else await write(output);
                if (!isDirect) ((FileStream)output).Flush(flushToDisk: true);
            }
            if (!isDirect) File.Move(written, path, overwrite: true);
        }
        finally
        {
            if (!isDirect) File.Delete(written);
        }
    }

    private static FileStream Create(string written, string path)
    {
        try
        {
            return new FileStream(written, FileMode.Create, FileAccess.Write, FileShare.ReadWrite);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"cannot write {path}: {e.Message}");
        }
    }
}
