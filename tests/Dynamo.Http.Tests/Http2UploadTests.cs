using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dynamo.Remoting;

namespace Dynamo.Http.Tests;

public sealed class Http2UploadTests : IDisposable
{
    private readonly string _certificateFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_certificateFile);

    // The streams that wait hold more than half of the sum of all stream windows.
    [Fact]
    public async Task Streams_that_wait_for_memory_do_not_stall_the_others_of_their_connection()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(100));
        await File.WriteAllBytesAsync(_certificateFile, certificate.Export(X509ContentType.Pkcs12));
        var node = new HttpNode($$"""
            dynamo { memory = 128MiB, limits.value-bytes = 1MiB, http.certificate.path = "{{_certificateFile.Replace('\\', '/')}}" }
            """);
        await node.StartAsync();
        try
        {
            using var handler = new SocketsHttpHandler();
            handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown);
            using var http = new HttpClient(handler) { BaseAddress = new(node.Address), DefaultRequestVersion = HttpVersion.Version20 };
            for (var limit = DateTime.UtcNow.AddSeconds(30); !(await http.GetAsync("/health/ready")).IsSuccessStatusCode;)
                Assert.True(DateTime.UtcNow < limit, "the node is not ready");
            var (budget, value) = (InFlightBudget.Of(node.Actors), new byte[1_000_000]);
            using var others = budget.Open();
            others.Add(budget.Limit / 2);

            var puts = Enumerable.Range(0, 59).Select(i => http.PutAsync($"/buckets/b/keys/{i}", new ByteArrayContent(value))).ToArray();
            Assert.True(SpinWait.SpinUntil(() => budget.Used > others.Bytes + (puts.Length * (64 << 10)), TimeSpan.FromSeconds(30)));
            others.Release(5 * value.Length);

            Assert.All(await Task.WhenAll(puts), put => Assert.Equal((HttpStatusCode.OK, 2), (put.StatusCode, put.Version.Major)));
        }
        finally
        {
            await node.DisposeAsync();
        }
    }
}
