using System.Net;
using System.Security.Cryptography;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Amazon.S3.Transfer;
using Dynamo.Backup.Format;

namespace Dynamo.Backup.Targets;

/// <summary>A prefix in a bucket of S3, or of a server that speaks its protocol. Address and credentials come from the usual settings of the SDK.</summary>
internal sealed class S3Target(IAmazonS3 s3, string bucket, string prefix) : IBackupTarget
{
    private const int MaxBytesInMemory = 64 << 10;

    // S3 takes no more in one piece.
    private const long MaxPutBytes = 5_000_000_000;
    private const int Attempts = 3;
    private readonly Lazy<DirectoryInfo> _files = new(() => Directory.CreateTempSubdirectory("dynamo-backup-"));

    /// <summary>A request is abandoned and retried after this long without progress.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A throttled request is retried for this long.</summary>
    public TimeSpan ThrottleLimit { get; init; } = TimeSpan.FromSeconds(60);

    /// <exception cref="BackupException">The settings do not say where S3 is.</exception>
    public static S3Target Of(string bucket, string prefix)
    {
        try
        {
            // Servers other than Amazon's often lack the newer checksums; uploads carry Content-MD5.
            var config = new AmazonS3Config
            {
                RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
                ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
                // Once its retry quota is spent, the SDK would replace the server's error with its own.
                ThrottleRetries = false,
                // Other servers lack a host name for each bucket. ServiceURL comes from the environment or the profile.
                // It is read from a second object, because a configuration that has been asked for it may forget it.
                ForcePathStyle = !string.IsNullOrEmpty(new AmazonS3Config().ServiceURL),
            };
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
        var tokens = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var page = await SendAsync((_, stop) => s3.ListObjectsV2Async(request, stop), cancellation);
            if (page.IsTruncated is null && page.Name is null) throw Incomplete("its response is no listing");
            var (before, objects) = (files.Count, page.S3Objects ?? []);
            foreach (var file in objects.Where(file => file.Key?.StartsWith(start, StringComparison.Ordinal) == true))
                files[file.Key[start.Length..]] = file.LastModified?.ToUniversalTime() ?? default(DateTimeOffset);
            if (page.NextContinuationToken is { Length: > 0 } token && tokens.Add(token)) request.ContinuationToken = token;
            else if (page.IsTruncated != true) return files;
            else if (files.Count > before) (request.ContinuationToken, request.StartAfter) = (null, objects[^1].Key);
            else throw Incomplete("it truncates the listing, and gives no way to continue");
        }

        BackupException Incomplete(string reason) => new($"the bucket {bucket} cannot list {start}: {reason}");
    }

    // A GET of one byte: unlike HEAD, it fails for an archived object, and its errors have a code.
    async Task<StoredFile?> IBackupTarget.InspectAsync(string folder, string name, CancellationToken cancellation)
    {
        try
        {
            using var response = await SendAsync((_, stop) => GetAsync(KeyOf(folder, name), "bytes=0-0", stop), cancellation);
            return new StoredFile(
                Expires: TimeOf(response?.Expiration?.ExpiryDate),
                IsTemporaryCopy: TimeOf(response?.RestoreExpiration) is not null,
                LockedUntil: TimeOf(response?.ObjectLockRetainUntilDate));
        }
        catch (BackupException e) when (e.InnerException is AmazonServiceException failed)
        {
            if (failed.ErrorCode == "InvalidObjectState") return new StoredFile(IsArchived: true);
            if (failed is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" }) return null;
            // If the permission to list is limited to a prefix, S3 denies access to a key that does not exist.
            if (failed.ErrorCode == "AccessDenied" && !(await ListAsync(folder, cancellation)).ContainsKey(name)) return null;
            throw;
        }
    }

    async Task<IReadOnlyList<string>> IBackupTarget.ArchiveRulesAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(TimeSpan.FromSeconds(5));
        try
        {
            var response = await SendAsync((_, stop) => s3.GetLifecycleConfigurationAsync(bucket, stop), limit.Token);
            return [.. (response.Configuration?.Rules ?? []).Where(Archives).Select(rule => S3Errors.Printable(rule.Id ?? ""))];
        }
        catch (Exception e) when (e is BackupException or OperationCanceledException)
        {
            // The permission is optional, and many servers have no lifecycle rules.
            return [];
        }
    }

    // A probe shows the bucket's default retention exactly if the parts show theirs.
    async Task<DateTimeOffset?> IBackupTarget.NewLockEndAsync(CancellationToken cancellation)
    {
        var probe = TargetLayout.NewProbeFile();
        // One byte, because a ranged GET of an empty object fails.
        await this.WriteAsync(TargetLayout.Manifests, probe, [0], cancellation);
        try
        {
            var key = KeyOf(TargetLayout.Manifests, probe);
            using var response = await SendAsync((_, stop) => GetAsync(key, "bytes=0-0", stop), cancellation);
            if (TimeOf(response?.ObjectLockRetainUntilDate) is { } end) return end;
            // Only a bucket with versions can lock its files.
            var mayLock = response?.VersionId is not (null or "" or "null") && await HidesRetentionAsync(key, cancellation);
            return mayLock ? DateTimeOffset.MaxValue : null;
        }
        finally
        {
            await this.TryRemoveAsync(TargetLayout.Manifests, probe);
        }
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

    private static DateTimeOffset? TimeOf(DateTime? header) =>
        header is { Year: > 1 } time ? new DateTimeOffset(time.ToUniversalTime()) : null;

    private string KeyOf(string folder, string name) => prefix.Length == 0 ? $"{folder}/{name}" : $"{prefix}/{folder}/{name}";

    private bool Archives(LifecycleRule rule)
    {
        var filter = rule.Filter?.LifecycleFilterPredicate;
        var conditions = (filter as LifecycleAndOperator)?.Operands ?? [filter];
#pragma warning disable CS0618 // Older rules have a prefix in place of a filter.
        var start = conditions.OfType<LifecyclePrefixPredicate>().FirstOrDefault()?.Prefix ?? rule.Prefix ?? "";
#pragma warning restore CS0618
        return rule.Status == LifecycleRuleStatus.Enabled && !conditions.OfType<LifecycleTagPredicate>().Any()
            && (rule.Transitions ?? []).Any(t => t.StorageClass == S3StorageClass.Glacier || t.StorageClass == S3StorageClass.DeepArchive)
            && new[] { TargetLayout.Parts, TargetLayout.Manifests, TargetLayout.Points }
                .Any(f => KeyOf(f, "").StartsWith(start, StringComparison.Ordinal));
    }

    /// <summary>With a range, the SDK does not take the ETag for an MD5. Our own hashes decide what is damaged.</summary>
    /// <returns>Null: the object is empty, so it satisfies no range.</returns>
    private async Task<GetObjectResponse?> GetAsync(string key, string range, CancellationToken stop)
    {
        try
        {
            return await s3.GetObjectAsync(new GetObjectRequest { BucketName = bucket, Key = key, ByteRange = new ByteRange(range) }, stop);
        }
        catch (AmazonServiceException e) when (e.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return null;
        }
    }

    // Without the permission, a GET omits a file's retention, and does not fail.
    private async Task<bool> HidesRetentionAsync(string key, CancellationToken cancellation)
    {
        try
        {
            await SendAsync((_, stop) => s3.GetObjectRetentionAsync(new() { BucketName = bucket, Key = key }, stop), cancellation);
            return false;
        }
        catch (BackupException e) when (e.InnerException is AmazonServiceException refusal)
        {
            return refusal.StatusCode == HttpStatusCode.Forbidden;
        }
    }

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

    // Into memory or a temporary file, so that a cut download can start again and a slow reader holds no connection.
    private async Task<Stream> DownloadAsync(string key, Action progress, CancellationToken stop)
    {
        using var response = await GetAsync(key, "bytes=0-", stop);
        if (response is null) return Stream.Null;
        var isSmall = response.ContentLength is > 0 and <= MaxBytesInMemory;
        var buffer = new byte[isSmall ? response.ContentLength : MaxBytesInMemory];
        Stream copy = isSmall ? new MemoryStream((int)response.ContentLength)
            : PrivateFile.Create(NewFile(), FileOptions.DeleteOnClose);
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

    // The SDK retries error responses for only a second or two. It sets no timeout on asynchronous calls, and does not retry a cut body.
    private async Task<T> SendAsync<T>(Func<Action, CancellationToken, Task<T>> send, CancellationToken cancellation)
    {
        var (attempt, throttledAt) = (0, (long?)null);
        while (true)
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
                if (++attempt < Attempts) continue;
                throw new BackupException(e is IOException ? S3Errors.Describe(e, bucket)
                    : $"the bucket {bucket} timed out {Attempts} times after {IdleTimeout.TotalSeconds:0.#}s", e);
            }
            catch (Exception e) when (S3Errors.IsTransient(e))
            {
                var waited = TimeProvider.System.GetElapsedTime(throttledAt ??= TimeProvider.System.GetTimestamp());
                if (waited >= ThrottleLimit)
                    throw new BackupException($"{S3Errors.Describe(e, bucket)}; it was retried for {ThrottleLimit.TotalSeconds:0.#}s", e);
                // Exponential backoff with jitter: each pause is about as long as all earlier ones together.
                var pause = Math.Clamp(waited.TotalSeconds, 0.2, 8) * (0.5 + (Random.Shared.NextDouble() / 2));
                await Task.Delay(TimeSpan.FromSeconds(pause), cancellation);
            }
            catch (Exception e)
                when (e is AmazonClientException or AmazonServiceException or WebException or HttpRequestException or XmlException)
            {
                throw new BackupException(S3Errors.Describe(e, bucket), e);
            }
        }
    }
}
