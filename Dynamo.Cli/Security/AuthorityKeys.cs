using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>A folder's CA with its current key and, while that is being rolled out, its former one.</summary>
/// <remarks>The first certificate in authority.pem is that of the current key.</remarks>
internal sealed record AuthorityKeys(Authority Current, Authority? Former)
{
    public Authority[] All => Former is null ? [Current] : [Current, Former];

    public X509Certificate2[] Roots => [.. All.Select(authority => authority.Own)];

    /// <exception cref="UsageException">The folder has no usable CA.</exception>
    /// <exception cref="CryptographicException">A file is malformed.</exception>
    public static AuthorityKeys Read(CredentialFolder folder, DateTimeOffset now)
    {
        if (Array.Find([folder.Authority, folder.AuthorityKey], file => !file.Exists) is { } missing)
            throw new UsageException($"there is no {missing.Path}: run 'dynamo credentials init', or name your CA's --folder");
        var file = folder.Authority.Read();
        var all = Pem.CertificatesIn(file);
        var formerKey = folder.FormerKey.Exists ? folder.FormerKey.Read() : null;
        var former = all.Skip(1).FirstOrDefault(root => root.Subject == all[0].Subject && !Authorities.HaveSameKey(root, all[0]));
        if (formerKey is null || former is null) return new(ReadFirst(), Former: null);
        var alone = file with { Bytes = Encoding.UTF8.GetBytes(former.ExportCertificatePem()) };
        return new(ReadFirst(), Authority.Read(alone, formerKey, now));

        Authority ReadFirst()
        {
            try
            {
                return Authority.Read(file, folder.AuthorityKey.Read(), now);
            }
            catch (CryptographicException e) when (formerKey is not null && former is null)
            {
                throw new UsageException(
                    $"'ca rekey' was interrupted: rename {formerKey.Path} to {folder.AuthorityKey.Path}, and repeat it", e);
            }
        }
    }

    /// <summary>Brings the CA's certificates in a file up to date. Those of other CAs stay.</summary>
    /// <param name="roots">Take the place of the certificates with any of these keys. A file without one is left alone.</param>
    public void Replace(PrivateFile file, X509Certificate2[] roots)
    {
        var own = Roots;
        var parts = Pem.CertificatesIn(file.Read()).ToLookup(root => own.Any(known => Authorities.HaveSameKey(known, root)));
        if (!parts.Contains(true) || parts[true].Select(root => root.Thumbprint).SequenceEqual(roots.Select(root => root.Thumbprint)))
            return;
        file.Write(string.Concat(roots.Concat(parts[false]).Select(root => root.ExportCertificatePem() + "\n")));
    }
}
