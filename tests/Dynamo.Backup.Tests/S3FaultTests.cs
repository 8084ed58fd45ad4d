using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Text;
using Amazon.S3;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup.Tests;

/// <summary>The S3 target against a scripted server on loopback.</summary>
public sealed class S3FaultTests : IDisposable
{
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);

    public S3FaultTests()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _server.Start();
    }

    public void Dispose() => _server.Dispose();

    [Fact]
    public async Task A_cut_download_starts_again()
    {
        using var target = Open(TimeSpan.FromSeconds(30));
        var opening = target.OpenAsync("parts", "a", default);
        await RespondAsync("Content-Length: 5\r\n\r\nap");
        await RespondAsync("Content-Length: 5\r\n\r\napple");
        using var reader = new StreamReader(await opening);
        Assert.Equal("apple", await reader.ReadToEndAsync());
    }

    [Fact]
    public async Task A_silent_server_times_out()
    {
        using var target = Open(TimeSpan.FromSeconds(0.1));
        var failure = await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("parts", default));
        Assert.StartsWith("the bucket store timed out 3 times", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_upload_carries_its_checksum()
    {
        using var target = Open(TimeSpan.FromSeconds(30));
        var file = target.NewFile();
        await File.WriteAllBytesAsync(file, []);
        var storing = target.StoreAsync("parts", "a", file, default);
        Assert.Contains("Content-MD5: 1B2M2Y8AsgTpgAmY7PhCfg==", await RespondAsync("Content-Length: 0\r\n\r\n"));
        await storing;
    }

    [Theory]
    [InlineData("0123456789abcdef0123456789abcdef")]
    [InlineData("0x8DC1A2B3C4D5E6F")]
    public async Task An_ETag_is_not_taken_for_a_checksum(string etag)
    {
        using var target = Open(TimeSpan.FromSeconds(30));
        var opening = target.OpenAsync("parts", "a", default);
        await RespondAsync($"ETag: \"{etag}\"\r\n{Body("apple")}");
        using var reader = new StreamReader(await opening);
        Assert.Equal("apple", await reader.ReadToEndAsync());
    }

    [Theory]
    [InlineData(301, "PermanentRedirect")]
    [InlineData(400, "KMS.DisabledException")]
    [InlineData(403, "QuotaExceeded")]
    [InlineData(403, "AccessDenied")]
    [InlineData(503, "SlowDown")]
    public async Task An_error_shows_the_code_and_message_of_the_server(int status, string code)
    {
        using var target = Open(TimeSpan.FromSeconds(30), throttleLimit: TimeSpan.Zero);
        var listing = target.ListAsync("parts", default);
        await RespondAsync(Error(code, "two\nlines"), status);
        Assert.Contains($"HTTP {status} {code}: two lines", (await Assert.ThrowsAsync<BackupException>(() => listing)).Message);
    }

    [Fact]
    public async Task Throttling_is_waited_out()
    {
        using var target = Open(TimeSpan.FromSeconds(30));
        var listing = target.ListAsync("parts", default);
        foreach (var status in new[] { 503, 429, 500 }) await RespondAsync(Error("Busy", "later"), status);
        await RespondAsync(Page("a", "<IsTruncated>false</IsTruncated>"));
        Assert.Equal(["a"], (await listing).Keys);
    }

    [Theory]
    [InlineData("<IsTruncated>true</IsTruncated><NextContinuationToken>t</NextContinuationToken>", "continuation-token=t")]
    [InlineData("<IsTruncated>true</IsTruncated><NextContinuationToken></NextContinuationToken>", "start-after=parts")]
    [InlineData("<IsTruncated>true</IsTruncated>", "start-after=parts")]
    public async Task A_truncated_listing_is_continued(string ending, string query)
    {
        using var target = Open(TimeSpan.FromSeconds(30));
        var listing = target.ListAsync("parts", default);
        await RespondAsync(Page("a", ending));
        Assert.Contains(query, (await RespondAsync(Page("b", "<IsTruncated>false</IsTruncated>")))[0]);
        Assert.Equal(["a", "b"], (await listing).Keys);
    }

    [Theory]
    [InlineData("")]
    [InlineData("<html><body>Welcome</body></html>")]
    [InlineData("<ListBucketResult><Name>store</Name><IsTruncated>true</IsTruncated></ListBucketResult>")]
    [InlineData("<ListBucketResult><Name>store</Name><IsTruncated>false</IsTruncated><Contents><Key>parts/a")]
    public async Task A_listing_without_a_proper_end_is_refused(string body)
    {
        using var target = Open(TimeSpan.FromSeconds(30));
        var listing = target.ListAsync("parts", default);
        await RespondAsync(Body(body));
        await Assert.ThrowsAsync<BackupException>(() => listing);
    }

    [Fact]
    public async Task A_lookup_tells_missing_archived_and_expiring_files()
    {
        using IBackupTarget target = Open(TimeSpan.FromSeconds(30));
        Assert.Null(await InspectAsync(Error("NoSuchKey", ""), 404));
        Assert.Equal(new StoredFile(IsArchived: true), await InspectAsync(Error("InvalidObjectState", ""), 403));
        Assert.Equal(new StoredFile(), await InspectAsync(Error("InvalidRange", ""), 416));
        Assert.Equal(new StoredFile(), await InspectAsync(Body("a"), 206));
        Assert.Equal(
            new StoredFile(Expires: new DateTimeOffset(2030, 1, 2, 0, 0, 0, TimeSpan.Zero)),
            await InspectAsync($"x-amz-expiration: expiry-date=\"Wed, 02 Jan 2030 00:00:00 GMT\", rule-id=\"r\"\r\n{Body("a")}", 206));
        Assert.Equal(new StoredFile(IsTemporaryCopy: true), await InspectAsync(
            $"x-amz-restore: ongoing-request=\"false\", expiry-date=\"Wed, 02 Jan 2030 00:00:00 GMT\"\r\n{Body("a")}", 206));
        Assert.Equal(
            new StoredFile(LockedUntil: new DateTimeOffset(2030, 1, 2, 0, 0, 0, TimeSpan.Zero)),
            await InspectAsync($"x-amz-object-lock-retain-until-date: 2030-01-02T00:00:00.000Z\r\n{Body("a")}", 206));
        await Assert.ThrowsAsync<BackupException>(() => InspectAsync(Error("AccessDenied", ""), 403, listed: "a"));
        Assert.Null(await InspectAsync(Error("AccessDenied", ""), 403, listed: "b"));

        async Task<StoredFile?> InspectAsync(string response, int status, string? listed = null)
        {
            var inspecting = target.InspectAsync("parts", "a", default);
            await RespondAsync(response, status);
            if (listed is not null) await RespondAsync(Page(listed, "<IsTruncated>false</IsTruncated>"));
            return await inspecting;
        }
    }

    [Theory]
    [InlineData("AccessDenied", 403, true)]
    [InlineData("InvalidRequest", 400, false)]
    public async Task A_bucket_with_versions_that_hides_its_locks_counts_as_locked(string code, int status, bool mayLock)
    {
        using IBackupTarget target = Open(TimeSpan.FromSeconds(30));
        var probing = target.NewLockEndAsync(default);
        await RespondAsync(Body(""));
        await RespondAsync($"x-amz-version-id: 7\r\n{Body("a")}", 206);
        Assert.Contains("?retention", (await RespondAsync(Error(code, ""), status))[0], StringComparison.Ordinal);
        await RespondAsync(Body(""), 204);
        Assert.Equal(mayLock ? DateTimeOffset.MaxValue : null, await probing);
    }

    [Theory]
    [InlineData("Enabled", "<Filter></Filter>", "DEEP_ARCHIVE", true)]
    [InlineData("Enabled", "<Filter><Prefix>parts/</Prefix></Filter>", "GLACIER", true)]
    [InlineData("Enabled", "<Filter><Prefix>logs/</Prefix></Filter>", "GLACIER", false)]
    [InlineData("Enabled", "<Prefix>logs/</Prefix>", "GLACIER", false)]
    [InlineData("Enabled", "<Filter></Filter>", "GLACIER_IR", false)]
    [InlineData("Disabled", "<Filter></Filter>", "GLACIER", false)]
    public async Task Rules_that_archive_backups_are_found(string status, string filter, string storageClass, bool archives)
    {
        using IBackupTarget target = Open(TimeSpan.FromSeconds(30));
        var rules = target.ArchiveRulesAsync(default);
        await RespondAsync(Body(
            $"<LifecycleConfiguration><Rule><ID>cold</ID>{filter}<Status>{status}</Status>"
            + $"<Transition><Days>9</Days><StorageClass>{storageClass}</StorageClass></Transition></Rule></LifecycleConfiguration>"));
        Assert.Equal(archives ? ["cold"] : [], await rules);
    }

    [Fact]
    public void The_SDK_finds_the_client_for_roles_and_web_identity() =>
        Assert.NotNull(Assembly.Load("AWSSDK.SecurityToken").GetType("Amazon.SecurityToken.AmazonSecurityTokenServiceClient"));

    private static string Body(string text) => $"Content-Length: {text.Length}\r\n\r\n{text}";

    private static string Error(string code, string message) => Body($"<Error><Code>{code}</Code><Message>{message}</Message></Error>");

    private static string Page(string part, string ending) =>
        Body($"<ListBucketResult><Name>store</Name>{ending}<Contents><Key>parts/{part}</Key></Contents></ListBucketResult>");

    private S3Target Open(TimeSpan idleTimeout, TimeSpan? throttleLimit = null)
    {
        var config = new AmazonS3Config { ServiceURL = $"http://{_server.LocalEndpoint}", ForcePathStyle = true, MaxErrorRetry = 0 };
        config.SetWebProxy(new WebProxy());
        return new S3Target(new AmazonS3Client("key", "secret", config), "store", "")
        {
            IdleTimeout = idleTimeout,
            ThrottleLimit = throttleLimit ?? TimeSpan.FromSeconds(30),
        };
    }

    /// <returns>The request's header lines.</returns>
    private async Task<List<string>> RespondAsync(string rest, int status = 200)
    {
        using var client = await _server.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromSeconds(30));
        using var reader = new StreamReader(client.GetStream());
        var headers = new List<string>();
        while (await reader.ReadLineAsync() is { Length: > 0 } line) headers.Add(line);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {status} Status\r\nConnection: close\r\n{rest}"));
        return headers;
    }
}
