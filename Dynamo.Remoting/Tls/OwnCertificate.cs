using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Akka.Event;

namespace Dynamo.Remoting;

/// <summary>The certificate that <c>ssl.certificate</c> names: a PKCS#12 or PEM file, which may be replaced while the node runs, or one of the machine's store.</summary>
internal static class OwnCertificate
{
    /// <param name="checkReplacement">Gets the current certificate and the next one, and throws to keep the current one.</param>
    /// <returns>The certificate with its private key, as it is at that moment.</returns>
    /// <exception cref="ConfigurationException">There is no usable certificate.</exception>
    public static Func<SslStreamCertificateContext> From(
        Config config, ILoggingAdapter log, Action<SslStreamCertificateContext, SslStreamCertificateContext> checkReplacement)
    {
        var path = config.GetString("certificate.path", "");
        var isChecked = !config.IsOn("suppress-validation");
        try
        {
            if (IsByThumbprint(config))
            {
                var found = Usable(CertificateChain.Of(FromStore(config)), isChecked);
                return () => found;
            }
            if (string.IsNullOrWhiteSpace(path)) throw new ConfigurationException("ssl.certificate.path is empty, must name a PKCS#12 or PEM file (enable-ssl is on)");
            var flags = config.GetStringList("certificate.flags", []).Aggregate(X509KeyStorageFlags.DefaultKeySet, (all, flag) => all | Flag(flag));
            var password = config.GetString("certificate.password", null);
            SslStreamCertificateContext? current = null;
            var file = CertificateChain.Watch(
                path, config.GetString("certificate.key", ""),
                (content, key) =>
                {
                    var next = Usable(CertificateChain.Load(content, key, password, flags), isChecked);
                    if (current is not null) checkReplacement(current, next);
                    return current = next;
                },
                e => log.Error("ssl.certificate was changed and cannot be used; keeping the previous one: {0}", e.Message));
            return () => file.Value;
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"ssl.certificate cannot be used: {(path.Length > 0 && !File.Exists(path) ? $"there is no file {path}" : e.Message)}", e);
        }
    }

    /// <summary>A misspelling of the setting's name works too.</summary>
    public static bool IsByThumbprint(Config config) =>
        config.IsOn("certificate.use-thumbprint-over-file") || config.IsOn("certificate.use-thumprint-over-file");

    // Nobody who checks would accept an expired one.
    private static SslStreamCertificateContext Usable(SslStreamCertificateContext chain, bool isChecked)
    {
        var own = chain.TargetCertificate;
        return isChecked && CertificateWatch.LeftOf(own) < TimeSpan.Zero
            ? throw new CryptographicException($"it {CertificateWatch.ExpiryOf(own)}")
            : chain;
    }

    private static X509Certificate2 FromStore(Config config)
    {
        var thumbprint = config.GetString("certificate.thumbprint", "");
        if (string.IsNullOrWhiteSpace(thumbprint)) throw new ConfigurationException("ssl.certificate.thumbprint is empty, and use-thumbprint-over-file is on");
        var location = config.GetString("certificate.store-location", "current-user") switch
        {
            "current-user" => StoreLocation.CurrentUser,
            "local-machine" => StoreLocation.LocalMachine,
            var other => throw new ConfigurationException($"ssl.certificate.store-location is \"{other}\", must be current-user or local-machine"),
        };
        using var store = new X509Store(config.GetString("certificate.store-name", "My"), location);
        store.Open(OpenFlags.ReadOnly);
        var found = store.Certificates.Find(X509FindType.FindByThumbprint, thumbprint, validOnly: !config.IsOn("suppress-validation"));
        return found.Count > 0 ? found[0] : throw new ConfigurationException($"ssl.certificate.thumbprint {thumbprint} matches no valid certificate in the store");
    }

    private static X509KeyStorageFlags Flag(string flag) => flag switch
    {
        "default-key-set" => X509KeyStorageFlags.DefaultKeySet,
        "exportable" => X509KeyStorageFlags.Exportable,
        "machine-key-set" => X509KeyStorageFlags.MachineKeySet,
        "persist-key-set" => X509KeyStorageFlags.PersistKeySet,
        "user-key-set" => X509KeyStorageFlags.UserKeySet,
        "user-protected" => X509KeyStorageFlags.UserProtected,
        _ => throw new ConfigurationException($"ssl.certificate.flags has \"{flag}\", which is not a key storage flag"),
    };
}
