using System.Collections.Concurrent;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>An open connection under TLS.</summary>
internal interface ITlsConnection
{
    Address RemoteAddress { get; }

    /// <summary>Null: the other end has shown none.</summary>
    X509Certificate2? PeerCertificate { get; }

    /// <summary>Null: the other end is a node, or roles are off.</summary>
    CertificateHolder? Client { get; }

    /// <summary>The certificate that this side dialled with. Null: the other end has dialled.</summary>
    SslStreamCertificateContext? DialledWith { get; }

    /// <summary>The other end has sent a frame, and so has accepted this side.</summary>
    bool IsAccepted { get; }

    void Leave();
}

/// <summary>The certificates that an actor system shows, and that its connections depend on. Thread-safe.</summary>
internal sealed class CertificatesInUse(TlsSettings tls, Func<IEnumerable<ITlsConnection>> connections)
{
    private static readonly ConditionalWeakTable<ActorSystem, CertificatesInUse> BySystem = [];

    // The days that were left at the last warning of each client certificate.
    private readonly ConcurrentDictionary<string, int> _warned = new(StringComparer.Ordinal);

    public TlsSettings Tls => tls;

    public IEnumerable<ITlsConnection> Connections => connections();

    /// <summary>Null: TLS is off, or the system has another transport.</summary>
    public static CertificatesInUse? Of(ActorSystem system) => BySystem.TryGetValue(system, out var found) ? found : null;

    public void Register(ActorSystem system) => BySystem.AddOrUpdate(system, this);

    /// <summary>Warns once a day of a client's expiring certificate. Status and metrics miss a client that connects briefly.</summary>
    /// <returns>Null: there is nothing to log.</returns>
    public string? WarningOf(ITlsConnection opened)
    {
        if (opened is not { Client: not null, PeerCertificate: { } certificate }) return null;
        var left = CertificateWatch.LeftOf(certificate);
        if (left > CertificateWatch.Notice || _warned.GetValueOrDefault(certificate.Thumbprint, int.MaxValue) == left.Days) return null;
        _warned[certificate.Thumbprint] = left.Days;
        return $"The certificate of a client ({certificate.Subject}) {CertificateWatch.ExpiryOf(certificate)}: renew it";
    }

    /// <summary>For each connected client, the first of its certificates and intermediates to expire. Soonest first.</summary>
    public IEnumerable<(CertificateHolder Holder, X509Certificate2 First)> OfClients() =>
        from connection in Connections
        where connection.Client is not null
        let leaf = connection.PeerCertificate!
        from certificate in tls.Trust.ChainOf(leaf).SkipLast(1).DefaultIfEmpty(leaf)
        group certificate by connection.Client! with { IsAdmin = false } into all
        let first = all.MinBy(certificate => certificate.NotAfter)!
        orderby first.NotAfter
        select (all.Key, first);

    /// <summary>The trusted roots behind this side and its peers. Of several with one name, the first to expire.</summary>
    public IEnumerable<(string Name, X509Certificate2 Root)> Roots()
    {
        var own = tls.Chain();
        // This records the chain of the own certificate.
        if (tls.Trust.ChainOf(own.TargetCertificate).Count == 0) tls.Trust.WhyNotOwn(own);
        return Connections.Select(connection => connection.PeerCertificate).OfType<X509Certificate2>()
            .Append(own.TargetCertificate)
            .DistinctBy(leaf => leaf.Thumbprint)
            .Select(tls.Trust.RootOf).OfType<X509Certificate2>()
            .GroupBy(root => root.GetNameInfo(X509NameType.SimpleName, forIssuer: false), StringComparer.Ordinal)
            .Select(namesakes => (namesakes.Key, namesakes.MinBy(root => root.NotAfter)!));
    }
}
