using System.IO.Compression;
using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;

namespace Dynamo.Cli.Bulk;

internal static class ExportFile
{
    /// <summary>Writes a file, or standard output for "-". An old file is replaced only by a complete one.</summary>
    /// <param name="isComplete">Asked after the write. An incomplete export is kept under another name.</param>
    /// <returns>The path of the export.</returns>
    public static async Task<string> WriteAsync(string path, Func<Stream, Task> write, Func<bool>? isComplete = null)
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
                await (FileFormat.IsGzip(path) ? CompressAsync(output, write) : write(output));
                if (!isDirect) ((FileStream)output).Flush(flushToDisk: true);
            }
            if (isDirect) return path;
            if (isComplete?.Invoke() == false) path = Path.Join(Path.GetDirectoryName(path), $"incomplete-{Path.GetFileName(path)}");
            File.Move(written, path, overwrite: true);
            return path;
        }
        finally
        {
            if (!isDirect) File.Delete(written);
        }
    }

    private static async Task CompressAsync(Stream output, Func<Stream, Task> write)
    {
        await using (var gzip = new GZipStream(output, CompressionLevel.Optimal, leaveOpen: true)) await write(gzip);
        // Without input, GZipStream writes nothing, which gunzip rejects. This is an empty gzip member.
        if (output is { CanSeek: true, Position: 0 })
            await output.WriteAsync(Convert.FromHexString("1f8b08000000000000ff03000000000000000000"));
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
