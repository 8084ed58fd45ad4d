using System.Diagnostics.Metrics;
using System.Net.Security;
using Dynamo.Remoting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Access;

/// <summary>The expiry warning and metric of the HTTPS certificate.</summary>
/// <param name="served">Null: the node serves plain HTTP, and the metric has no value.</param>
internal sealed partial class HttpsCertificateWatch(Func<SslStreamCertificateContext>? served, ILogger<HttpsCertificateWatch> logger)
    : BackgroundService
{
    private readonly Meter _meter = MeterOf(served);

    public override void Dispose()
    {
        _meter.Dispose();
        base.Dispose();
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => served is null ? Task.CompletedTask
        : new CertificateWatch(served, "dynamo.http.certificate.path", text => Expires(logger, text)).Run(stoppingToken);

    private static Meter MeterOf(Func<SslStreamCertificateContext>? served)
    {
        var meter = new Meter("Dynamo.Http");
        meter.CreateObservableGauge(
            "dynamo.http.certificate.left",
            () => served is null ? [] : (Measurement<double>[])[new(CertificateWatch.LeftOf(served()).TotalSeconds)],
            "s", "Time until the HTTPS certificate expires.");
        return meter;
    }

    [LoggerMessage(30, LogLevel.Warning, "HTTPS: {Warning}")]
    private static partial void Expires(ILogger logger, string warning);
}
