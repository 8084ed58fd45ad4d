using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>Whose certificates are accepted.</summary>
/// <param name="isSuppressed">A certificate needs no valid chain.</param>
/// <param name="authorities">They replace the operating system's; null: those count.</param>
/// <param name="revoked">Null: none are.</param>
internal sealed class Trust(bool isSuppressed, ReloadedFile<X509Certificate2Collection>? authorities, ReloadedFile<RevocationList>? revoked)
{
    // The validated chain of each peer certificate, root last, to check open connections against reloaded files.
    private readonly ConcurrentDictionary<string, X509Certificate2[]> _chains = new(StringComparer.Ordinal);

    /// <summary>How a chain is built: from what the peer sends and this side has. Whoever connects could have an authority looked up at an address of its choice otherwise.</summary>
    public static X509ChainPolicy NewPolicy() => new() { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };

    /// <summary>Whether certificates are looked at at all.</summary>
    public bool IsSuppressed => isSuppressed;

    /// <param name="sent">The chain that came with the certificate.</param>
    /// <param name="errors">As .NET judged it.</param>
    /// <returns>Null: it is accepted.</returns>
    public string? WhyNot(X509Certificate2 certificate, X509Chain? sent, SslPolicyErrors errors)
    {
        if (IsRevoked(certificate)) return "it is revoked";
        if (isSuppressed) return null;
        if (authorities is not null) return WhyNotSigned(certificate, sent, authorities.Value);
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) ? InWords(sent) : Admit(certificate, sent);
    }

    /// <summary>Why a certificate that passed a handshake is no longer accepted; null: it still is.</summary>
    public string? WhyWithdrawn(X509Certificate2 certificate)
    {
        if (IsRevoked(certificate)) return "is revoked";
        if (_chains.GetValueOrDefault(certificate.Thumbprint) is not [.., var root] chain) return null;
        if (chain.Skip(1).FirstOrDefault(IsRevoked) is { } issuer) return $"has a revoked issuer ({issuer.Subject})";
        // By key: an authority's certificate may be renewed.
        return authorities is null || authorities.Value.Any(a => a.GetPublicKey().SequenceEqual(root.GetPublicKey()))
            ? null : $"has an issuer that was removed from ssl.authorities ({root.Subject})";
    }

    private string? Admit(X509Certificate2 certificate, X509Chain? chain)
    {
        // Copies, because SslStream disposes the certificates of its chain.
        _chains[certificate.Thumbprint] =
            [.. chain?.ChainElements.Select(e => X509CertificateLoader.LoadCertificate(e.Certificate.RawData)) ?? []];
        return WhyWithdrawn(certificate) is { } reason ? $"it {reason}" : null;
    }

    private bool IsRevoked(X509Certificate2 certificate) => revoked?.Value.Contains(certificate) == true;

    private string? WhyNotSigned(X509Certificate2 certificate, X509Chain? sent, X509Certificate2Collection authorities)
    {
        using var chain = new X509Chain { ChainPolicy = NewPolicy() };
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        foreach (var element in sent?.ChainElements ?? Enumerable.Empty<X509ChainElement>()) chain.ChainPolicy.ExtraStore.Add(element.Certificate);
        return chain.Build(certificate) ? Admit(certificate, chain) : InWords(chain);
    }

    private static string InWords(X509Chain? chain) =>
        chain?.ChainStatus is [{ StatusInformation: var why }, ..] ? why.Trim() : "no trusted authority has signed it";
}
