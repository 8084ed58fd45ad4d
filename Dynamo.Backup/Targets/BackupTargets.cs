using Dynamo.Backup.Format;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Targets;

public static class BackupTargets
{
    private const string S3 = "s3://";

    /// <param name="target">A folder, or s3://bucket/prefix.</param>
    /// <exception cref="BackupException">It is neither.</exception>
    public static IBackupTarget Open(string target)
    {
        if (target.Length == 0) throw new BackupException("the target is empty: expected a folder or s3://bucket/prefix");
        if (target.StartsWith(S3, StringComparison.Ordinal))
        {
            var path = target[S3.Length..].Split('/', 2);
            if (path[0].Length == 0) throw new BackupException($"{target} names no bucket: expected s3://bucket/prefix");
            return S3Target.Of(path[0], path.Length > 1 ? path[1].Trim('/') : "");
        }
        if (target.Contains("://", StringComparison.Ordinal)) throw new BackupException($"{target} is neither a folder nor s3://bucket/prefix");
        if (File.Exists(target)) throw new BackupException($"{target} is a file: expected a folder or s3://bucket/prefix");
        return new FolderTarget(target, DiskSync.Sync);
    }

    /// <exception cref="MalformedBytesException">The part is missing or archived.</exception>
    internal static Task<Stream> OpenPartAsync(this IBackupTarget target, string hash, CancellationToken cancellation) =>
        target.OpenStoredAsync(TargetLayout.Parts, hash, cancellation);

    /// <exception cref="MalformedBytesException">The file is missing or archived.</exception>
    internal static async Task<Stream> OpenStoredAsync(
        this IBackupTarget target, string folder, string name, CancellationToken cancellation)
    {
        try
        {
            return await target.OpenAsync(folder, name, cancellation);
        }
        catch (BackupException)
        {
            var file = await target.InspectAsync(folder, name, cancellation);
            if (file is { IsArchived: false }) throw;
            throw new MalformedBytesException(
                file is null ? "it is missing" : "it is archived, and must first be restored to a readable storage class");
        }
    }

    /// <summary>Removes a file that does no harm if it stays, also after the command was cancelled.</summary>
    internal static async Task<bool> TryRemoveAsync(this IBackupTarget target, string folder, string name)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(15));
        try
        {
            await target.RemoveAsync(folder, name, limit.Token);
            return true;
        }
        catch (Exception e) when (e is BackupException or OperationCanceledException)
        {
            // A marker expires, and the next pruning removes a probe.
            return false;
        }
    }

    /// <summary>Writes a small file.</summary>
    internal static Task WriteAsync(
        this IBackupTarget target, string folder, string name, byte[] content, CancellationToken cancellation) =>
        target.WithNewFileAsync("the target", async file =>
        {
            PrivateFile.Write(file, content);
            await target.StoreAsync(folder, name, file, cancellation);
            return true;
        });

    /// <summary>Lends a temporary file, which the action may store.</summary>
    /// <param name="subject">Names the file in an error.</param>
    internal static async Task<T> WithNewFileAsync<T>(this IBackupTarget target, string subject, Func<string, Task<T>> write)
    {
        var file = target.NewFile();
        try
        {
            return await write(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"{subject} cannot be written: {e.Message}", e) { IsOfWrite = true };
        }
        catch (BackupException e)
        {
            e.IsOfWrite = true;
            throw;
        }
        finally
        {
            File.Delete(file);
        }
    }
}
