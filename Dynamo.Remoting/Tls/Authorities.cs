using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>A PEM file of trusted CAs.</summary>
/// <param name="Setting">The key in the section <c>ssl</c> that names the file.</param>
/// <param name="OnlyRole">The one role that their certificates can have here; null: any.</param>
internal sealed record Authorities(string Setting, ReloadedFile<X509Certificate2Collection> File, string? OnlyRole = null)
{
    /// <summary>Compares keys, because a CA's certificate may be renewed.</summary>
    public bool Contains(X509Certificate2 root) => File.Value.Any(known => HaveSameKey(known, root));

    public static bool HaveSameKey(X509Certificate2 one, X509Certificate2 other) =>
        one.GetPublicKey().AsSpan().SequenceEqual(other.GetPublicKey());

    /// <summary>Tries the roots one by one: of several with the same subject, a chain builder may try only the first.</summary>
    /// <param name="sent">The chain that came with the certificate.</param>
    /// <returns>A valid chain, root last; or null and the reason.</returns>
    public (X509Certificate2[]? Chain, string Reason) Verify(X509Certificate2 certificate, X509Chain? sent)
    {
        var (all, reason) = (File.Value, Trust.InWords(null));
        X509Certificate2[] intermediates = [.. all.Concat(Trust.CertificatesOf(sent)).Where(known => !IsRoot(known))];
        foreach (var root in all.Where(IsRoot))
        {
            using var chain = new X509Chain { ChainPolicy = Trust.NewPolicy() };
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.Add(root);
            chain.ChainPolicy.ExtraStore.AddRange(intermediates);
            if (chain.Build(certificate)) return ([.. Trust.CertificatesOf(chain)], "");
            if (!chain.ChainStatus.Any(status => IsWrongRoot(status.Status))) reason = Trust.InWords(chain);
        }
        return (null, reason);
    }

    private static bool IsRoot(X509Certificate2 certificate) => certificate.Subject == certificate.Issuer;

    private static bool IsWrongRoot(X509ChainStatusFlags status) =>
        status is X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.NotSignatureValid;
}
