using System.Security.Cryptography.X509Certificates;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>Says in time that this side's certificate expires: from then on nobody takes new connections with it.</summary>
internal sealed class CertificateWatch(Func<X509Certificate2> own, ILoggingAdapter log)
{
    private static readonly TimeSpan Notice = TimeSpan.FromDays(30);

    /// <summary>Negative once it has expired.</summary>
    public static TimeSpan LeftOf(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime() - TimeProvider.System.GetUtcNow().UtcDateTime;

    /// <summary>Looks once a day.</summary>
    public async Task Run(CancellationToken stopping)
    {
        using var daily = new PeriodicTimer(TimeSpan.FromDays(1));
        try
        {
            do Look();
            while (await daily.WaitForNextTickAsync(stopping));
        }
        catch (OperationCanceledException)
        {
            // The transport is shut down.
        }
    }

    private void Look()
    {
        var certificate = own();
        if (LeftOf(certificate) <= Notice)
            log.Warning("The certificate of this node expires on {0:yyyy-MM-dd HH:mm} UTC. Replace the file at ssl.certificate.path; no restart is needed", certificate.NotAfter.ToUniversalTime());
    }
}
