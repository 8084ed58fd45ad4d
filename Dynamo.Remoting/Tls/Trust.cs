using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>Whose certificates are accepted.</summary>
/// <param name="isSuppressed">A certificate needs no valid chain.</param>
/// <param name="authorities">They replace the operating system's; null: those count.</param>
/// <param name="revoked">Null: none are.</param>
internal sealed class Trust(bool isSuppressed, Authorities? authorities, ReloadedFile<RevocationList>? revoked)
{
    // The validated chain of each peer certificate, root last, to check open connections against reloaded files.
    private readonly ConcurrentDictionary<string, (X509Certificate2[] Chain, Authorities? By)> _chains = new(StringComparer.Ordinal);

    /// <summary>How a chain is built: from what the peer sends and this side has. Whoever connects could have an authority looked up at an address of its choice otherwise.</summary>
    public static X509ChainPolicy NewPolicy() => new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    /// <summary>Whether certificates are looked at at all.</summary>
    public bool IsSuppressed => isSuppressed;

    /// <summary>CAs that are trusted for one role. They matter only for certificates that are not fully trusted.</summary>
    public IReadOnlyList<Authorities> Limited { get; init; } = [];

    /// <summary>The CNs of the trusted CAs, and of the intermediate ones that peers have shown; null: the system's CAs count.</summary>
    public IReadOnlyCollection<string>? Issuers => authorities is null ? null : Limited.Prepend(authorities)
        .SelectMany(some => some.File.Value).Concat(_chains.Values.SelectMany(known => known.Chain))
        .Select(certificate => certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false)).ToHashSet();

    /// <param name="sent">The chain that came with the certificate.</param>
    /// <param name="errors">As .NET judged it.</param>
    /// <param name="limitedRole">The role that the certificate would have under a <see cref="Limited"/> CA.</param>
    /// <returns>Null: it is accepted.</returns>
    public string? WhyNot(X509Certificate2 certificate, X509Chain? sent, SslPolicyErrors errors, string? limitedRole = null)
    {
        if (isSuppressed) return IsRevoked(certificate, issuer: null) ? "it is revoked" : null;
        var (chain, reason) = authorities?.Verify(certificate, CertificatesOf(sent))
            ?? (errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) ? (null, InWords(sent)) : ([.. CertificatesOf(sent)], ""));
        if (chain is not null) return Admit(certificate, chain, authorities);
        foreach (var limited in Limited)
        {
            var (other, why) = limited.Verify(certificate, CertificatesOf(sent));
            if (other is not null && limited.OnlyRole == limitedRole) return Admit(certificate, other, limited);
            if (other is not null) reason = $"its authority is trusted only for the role {limited.OnlyRole} (ssl.{limited.Setting})";
            else if (why != InWords(null)) reason = why;
        }
        return reason;
    }

    /// <summary>Why the fully trusted CAs do not vouch for this side's certificate.</summary>
    /// <returns>Null: they do, or the operating system's CAs count.</returns>
    public string? WhyNotOwn(SslStreamCertificateContext own)
    {
        if (isSuppressed || authorities is null) return null;
        var (chain, reason) = authorities.Verify(own.TargetCertificate, own.IntermediateCertificates);
        return chain is null ? reason : KeyUsage.WhyNotIssuers(chain, mayBeNode: true) ?? Admit(own.TargetCertificate, chain, authorities);
    }

    /// <summary>Says that the fully trusted CAs vouch for nobody, because they have no root; null: they have one.</summary>
    public string? WhyRootless() => isSuppressed ? null : authorities?.WhyRootless();

    /// <summary>The chain of an accepted certificate, root last. Empty: it was not validated.</summary>
    public IReadOnlyList<X509Certificate2> ChainOf(X509Certificate2 certificate) =>
        _chains.GetValueOrDefault(certificate.Thumbprint).Chain ?? [];

    /// <summary>The root of an accepted certificate, as the files have it now; null: there is none.</summary>
    public X509Certificate2? RootOf(X509Certificate2 certificate)
    {
        var (chain, by) = _chains.GetValueOrDefault(certificate.Thumbprint);
        if (chain is not [.., var root]) return null;
        return by is null ? root : by.LatestOf(root);
    }

    /// <summary>The role to which the CA of an accepted certificate is limited; null: the CA is fully trusted.</summary>
    public string? OnlyRoleOf(X509Certificate2 certificate) => _chains.GetValueOrDefault(certificate.Thumbprint).By?.OnlyRole;

    /// <summary>Why a certificate that passed a handshake is no longer accepted; null: it still is.</summary>
    public string? WhyWithdrawn(X509Certificate2 certificate)
    {
        var (chain, by) = _chains.GetValueOrDefault(certificate.Thumbprint);
        if (IsRevoked(certificate, chain?.ElementAtOrDefault(1))) return "is revoked";
        if (chain is not [.., var root]) return null;
        for (var i = 1; i < chain.Length; i++)
            if (IsRevoked(chain[i], chain.ElementAtOrDefault(i + 1) ?? root)) return $"has a revoked issuer ({chain[i].Subject})";
        return by is null || by.Contains(root) ? null : $"has an issuer that was removed from ssl.{by.Setting} ({root.Subject})";
    }

    /// <summary>Returns copies, because SslStream disposes the certificates of its chain.</summary>
    public static IEnumerable<X509Certificate2> CertificatesOf(X509Chain? chain) =>
        chain?.ChainElements.Select(e => X509CertificateLoader.LoadCertificate(e.Certificate.RawData)) ?? [];

    public static string InWords(X509Chain? chain) =>
        chain?.ChainStatus is [{ StatusInformation: var why }, ..] ? why.Trim() : "no trusted authority has signed it";

    private string? Admit(X509Certificate2 certificate, X509Certificate2[] chain, Authorities? by)
    {
        _chains[certificate.Thumbprint] = (chain, by);
        return WhyWithdrawn(certificate) is { } reason ? $"it {reason}" : null;
    }

    private bool IsRevoked(X509Certificate2 certificate, X509Certificate2? issuer) =>
        revoked?.Value.Contains(certificate, issuer) == true;
}
