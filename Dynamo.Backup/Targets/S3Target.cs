using System.Net;
using System.Security.Cryptography;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.S3.Transfer;
using Dynamo.Backup.Format;

namespace Dynamo.Backup.Targets;

/// <summary>A prefix in a bucket of S3, or of a server that speaks its protocol. Address and credentials come from the usual settings of the SDK.</summary>
internal sealed class S3Target(IAmazonS3 s3, string bucket, string prefix) : IBackupTarget
{
    private const string Credentials = "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE";

    // S3 takes no more in one piece.
    private const long MaxPutBytes = 5_000_000_000;
    private const int Attempts = 3;
    private readonly Lazy<DirectoryInfo> _files = new(() => Directory.CreateTempSubdirectory("dynamo-backup-"));

    /// <summary>A request is abandoned and retried after this long without progress.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <exception cref="BackupException">The settings do not say where S3 is.</exception>
    public static S3Target Of(string bucket, string prefix)
    {
        // Servers other than Amazon's have neither a host name for each bucket nor, often, the newer checksums; uploads carry Content-MD5.
        var isOther = new[] { "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL" }.Any(name => Environment.GetEnvironmentVariable(name) is { Length: > 0 });
        var config = new AmazonS3Config
        {
            ForcePathStyle = isOther,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        try
        {
            return new S3Target(new AmazonS3Client(config), bucket, prefix);
        }
        catch (AmazonClientException e)
        {
            throw new BackupException($"the bucket {bucket} cannot be reached: {e.Message} (AWS_REGION, AWS_ENDPOINT_URL, or a profile)", e);
        }
    }

    public async Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation)
    {
        var (start, files) = (KeyOf(folder, ""), new Dictionary<string, DateTimeOffset>());
        var request = new ListObjectsV2Request { BucketName = bucket, Prefix = start };
        do
        {
            var page = await SendAsync((_, stop) => s3.ListObjectsV2Async(request, stop), cancellation);
            foreach (var file in page.S3Objects ?? [])
                files[file.Key[start.Length..]] = file.LastModified?.ToUniversalTime() ?? default(DateTimeOffset);
            request.ContinuationToken = page.NextContinuationToken;
        }
        while (request.ContinuationToken is not null);
        return files;
    }

    public string NewFile() => Path.Combine(_files.Value.FullName, Path.GetRandomFileName());

    public async Task StoreAsync(string folder, string name, string file, CancellationToken cancellation)
    {
        var key = KeyOf(folder, name);
        if (new FileInfo(file).Length <= MaxPutBytes) await PutAsync(key, file, cancellation);
        else await SendAsync((progress, stop) => UploadInPartsAsync(key, file, progress, stop), cancellation);
        File.Delete(file);
    }

    public Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation) =>
        SendAsync((progress, stop) => DownloadAsync(KeyOf(folder, name), progress, stop), cancellation);

    public Task RemoveAsync(string folder, string name, CancellationToken cancellation) =>
        SendAsync((_, stop) => s3.DeleteObjectAsync(bucket, KeyOf(folder, name), stop), cancellation);

    public void Dispose()
    {
        s3.Dispose();
        if (_files.IsValueCreated) _files.Value.Delete(recursive: true);
    }

    private string KeyOf(string folder, string name) => prefix.Length == 0 ? $"{folder}/{name}" : $"{prefix}/{folder}/{name}";

    private async Task PutAsync(string key, string file, CancellationToken cancellation)
    {
        await using var content = File.OpenRead(file);
#pragma warning disable CA5351 // Content-MD5 is the one checksum that all S3 servers verify.
        var md5 = Convert.ToBase64String(await MD5.HashDataAsync(content, cancellation));
#pragma warning restore CA5351
        await SendAsync((progress, stop) => s3.PutObjectAsync(Request(progress), stop), cancellation);

        PutObjectRequest Request(Action progress) => new()
        {
            BucketName = bucket,
            Key = key,
            FilePath = file,
            MD5Digest = md5,
            StreamTransferProgress = (_, _) => progress(),
            // Some servers store a chunked body together with the signatures of its chunks.
            UseChunkEncoding = false,
        };
    }

    private async Task<bool> UploadInPartsAsync(string key, string file, Action progress, CancellationToken stop)
    {
        using var transfer = new TransferUtility(s3);
        var request = new TransferUtilityUploadRequest { BucketName = bucket, Key = key, FilePath = file };
        request.ChecksumAlgorithm = ChecksumAlgorithm.CRC32;
        request.UploadProgressEvent += (_, _) => progress();
        await transfer.UploadAsync(request, stop);
        return true;
    }

    // Into a temporary file, so that a cut download can start again and a slow reader holds no connection.
    private async Task<Stream> DownloadAsync(string key, Action progress, CancellationToken stop)
    {
        using var response = await s3.GetObjectAsync(bucket, key, stop);
        var buffer = new byte[64 << 10];
        var copy = PrivateFile.Create(NewFile(), FileOptions.DeleteOnClose);
        try
        {
            for (int read; (read = await response.ResponseStream.ReadAsync(buffer, stop)) > 0; progress())
                await copy.WriteAsync(buffer.AsMemory(0, read), stop);
            copy.Position = 0;
            return copy;
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
    }

    // The SDK retries error responses. It sets no timeout on asynchronous calls, and does not retry a cut body.
    private async Task<T> SendAsync<T>(Func<Action, CancellationToken, Task<T>> send, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            // Not disposed: an abandoned request may still report progress.
            var idle = new CancellationTokenSource(IdleTimeout);
            await using var link = cancellation.Register(idle.Cancel);
            try
            {
                // Resolving credentials may block, and ignores cancellation.
                return await Task.Run(() => send(() => idle.CancelAfter(IdleTimeout), idle.Token)).WaitAsync(idle.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                cancellation.ThrowIfCancellationRequested();
                if (attempt == Attempts) throw new BackupException(Words(e), e);
            }
            catch (Exception e) when (e is AmazonClientException or AmazonServiceException or WebException or HttpRequestException)
            {
                throw new BackupException(Words(e), e);
            }
        }
    }

    private string Words(Exception e) => e switch
    {
        OperationCanceledException => $"the bucket {bucket} timed out {Attempts} times after {IdleTimeout.TotalSeconds:0.#}s",
        AmazonS3Exception { ErrorCode: "NoSuchBucket" } => $"there is no bucket {bucket}: create it, or name another one",
        AmazonS3Exception { ErrorCode: "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "AccessDenied" or "ExpiredToken" or "Forbidden" } failed =>
            $"the bucket {bucket} refuses these credentials ({failed.ErrorCode}): {Credentials}",
        _ when e.Message.Contains("resolve AWS credentials", StringComparison.Ordinal) => $"there are no credentials for the bucket {bucket}: {Credentials}",
        // It names the address.
        HttpRequestException or { InnerException: HttpRequestException } => $"the bucket {bucket} cannot be reached: {(e as HttpRequestException ?? e.InnerException!).Message}",
        _ => $"the bucket {bucket} cannot be used: {e.GetBaseException().Message.ReplaceLineEndings(" ")}",
    };
}
