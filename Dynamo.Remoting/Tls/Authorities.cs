using System.Security.Cryptography.X509Certificates;

namespace Dynamo.Remoting;

/// <summary>A PEM file of trusted CAs.</summary>
/// <param name="Setting">The key in the section <c>ssl</c> that names the file.</param>
/// <param name="OnlyRole">The one role that their certificates can have here; null: any.</param>
internal sealed record Authorities(string Setting, ReloadedFile<X509Certificate2Collection> File, string? OnlyRole = null)
{
    /// <summary>Compares keys, because a CA's certificate may be renewed.</summary>
    public bool Contains(X509Certificate2 root) => File.Value.Any(known => HaveSameKey(known, root));

    /// <summary>The longest-lived certificate with the root's key; null: the root was removed.</summary>
    public X509Certificate2? LatestOf(X509Certificate2 root) =>
        File.Value.Where(known => IsRoot(known) && HaveSameKey(known, root)).MaxBy(known => known.NotAfter);

    /// <returns>Null: the certificates include a root.</returns>
    public static string? WhyRootless(X509Certificate2Collection all) => all.Any(IsRoot) ? null : MissingRootOf(all[0]);

    /// <returns>Null: the file has a root.</returns>
    public string? WhyRootless() => WhyRootless(File.Value) is { } reason ? $"ssl.{Setting} {reason}" : null;

    public static bool HaveSameKey(X509Certificate2 one, X509Certificate2 other) =>
        one.GetPublicKey().AsSpan().SequenceEqual(other.GetPublicKey());

    /// <summary>Tries the roots one by one: of several with the same subject, a chain builder may try only the first.</summary>
    /// <param name="sent">The chain that came with the certificate.</param>
    /// <returns>A valid chain, root last; or null and the reason.</returns>
    public (X509Certificate2[]? Chain, string Reason) Verify(X509Certificate2 certificate, IEnumerable<X509Certificate2> sent)
    {
        var (all, reason) = (File.Value, Trust.InWords(null));
        X509Certificate2[] intermediates = [.. all.Concat(sent).Where(known => !IsRoot(known))];
        foreach (var root in all.Where(IsRoot))
        {
            using var chain = new X509Chain { ChainPolicy = Trust.NewPolicy() };
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.Add(root);
            chain.ChainPolicy.ExtraStore.AddRange(intermediates);
            if (chain.Build(certificate)) return ([.. Trust.CertificatesOf(chain)], "");
            if (!chain.ChainStatus.Any(status => IsWrongRoot(status.Status))) reason = Trust.InWords(chain);
        }
        var issuer = all.FirstOrDefault(known => !IsRoot(known) && known.Subject == certificate.Issuer);
        if (reason != Trust.InWords(null) || issuer is null || all.Any(known => known.Subject == issuer.Issuer)) return (null, reason);
        return (null, $"ssl.{Setting} {MissingRootOf(issuer)}");
    }

    public static bool IsRoot(X509Certificate2 certificate) => certificate.Subject == certificate.Issuer;

    // An intermediate is no anchor, because that would hide its revocation by the root.
    private static string MissingRootOf(X509Certificate2 intermediate) =>
        $"has the intermediate CA {intermediate.Subject} without its root: add the certificate of {intermediate.Issuer}";

    private static bool IsWrongRoot(X509ChainStatusFlags status) =>
        status is X509ChainStatusFlags.PartialChain or X509ChainStatusFlags.UntrustedRoot or X509ChainStatusFlags.NotSignatureValid;
}
