using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>Warns before a served certificate, or an intermediate that is sent with it, expires.</summary>
/// <param name="setting">The setting that names the certificate's file.</param>
internal sealed class CertificateWatch(Func<SslStreamCertificateContext> served, string setting, Action<string> warn)
{
    public static readonly TimeSpan Notice = TimeSpan.FromDays(30);

    /// <summary>Negative once it has expired.</summary>
    public static TimeSpan LeftOf(X509Certificate2 certificate) => certificate.NotAfter.ToUniversalTime() - TimeProvider.System.GetUtcNow().UtcDateTime;

    /// <summary>The time until the first certificate of the chain expires.</summary>
    public static TimeSpan LeftOf(SslStreamCertificateContext chain) => LeftOf(FirstToExpire(chain));

    /// <summary>"expires on" or "expired on", and the time.</summary>
    public static string ExpiryOf(X509Certificate2 certificate)
    {
        var verb = LeftOf(certificate) < TimeSpan.Zero ? "expired" : "expires";
        return FormattableString.Invariant($"{verb} on {certificate.NotAfter.ToUniversalTime():yyyy-MM-dd HH:mm} UTC");
    }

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
            // The endpoint is shut down.
        }
    }

    public static X509Certificate2 FirstToExpire(SslStreamCertificateContext chain) =>
        chain.IntermediateCertificates.Prepend(chain.TargetCertificate).MinBy(certificate => certificate.NotAfter)!;

    private void Look()
    {
        var chain = served();
        var first = FirstToExpire(chain);
        if (LeftOf(first) > Notice) return;
        var subject = ReferenceEquals(first, chain.TargetCertificate) ? "The certificate" : "An intermediate certificate";
        warn($"{subject} of this node {ExpiryOf(first)}. Replace the file at {setting}; no restart is needed");
    }
}
