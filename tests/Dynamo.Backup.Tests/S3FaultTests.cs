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

    [Fact]
    public void The_SDK_finds_the_client_for_roles_and_web_identity() =>
        Assert.NotNull(Assembly.Load("AWSSDK.SecurityToken").GetType("Amazon.SecurityToken.AmazonSecurityTokenServiceClient"));

    private S3Target Open(TimeSpan idleTimeout)
    {
        var config = new AmazonS3Config { ServiceURL = $"http://{_server.LocalEndpoint}", ForcePathStyle = true };
        config.SetWebProxy(new WebProxy());
        return new S3Target(new AmazonS3Client("key", "secret", config), "store", "") { IdleTimeout = idleTimeout };
    }

    /// <returns>The request's header lines.</returns>
    private async Task<List<string>> RespondAsync(string rest)
    {
        using var client = await _server.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromSeconds(30));
        using var reader = new StreamReader(client.GetStream());
        var headers = new List<string>();
        while (await reader.ReadLineAsync() is { Length: > 0 } line) headers.Add(line);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nConnection: close\r\n{rest}"));
        return headers;
    }
}
