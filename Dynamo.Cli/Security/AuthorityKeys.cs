using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>A folder's CA with its current key and, while that is being rolled out, its former one.</summary>
/// <param name="Former">Null: there is no former key, though its root may remain.</param>
/// <param name="Roots">The CA's certificate for each key that is still trusted, in the order of authority.pem.</param>
internal sealed record AuthorityKeys(Authority Current, Authority? Former, X509Certificate2[] Roots)
{
    public Authority[] All => Former is null ? [Current] : [Current, Former];

    /// <summary>All roots but the current one, whether or not the folder has their keys.</summary>
    public X509Certificate2[] FormerRoots => Array.FindAll(Roots, root => !Authorities.HaveSameKey(root, Current.Own));

    /// <exception cref="UsageException">The folder has no usable CA.</exception>
    /// <exception cref="CryptographicException">A file is malformed.</exception>
    public static AuthorityKeys Read(CredentialFolder folder, DateTimeOffset now)
    {
        if (Array.Find([folder.Authority, folder.AuthorityKey], file => !file.Exists) is { } missing)
            throw new UsageException($"there is no {missing.Path}: run 'dynamo credentials init', or name your CA's --folder");
        var file = folder.Authority.Read();
        var roots = RootsIn(file);
        var former = folder.FormerKey.Exists ? Find(folder.FormerKey.Read()) : null;
        // Only an adopted CA may have a former root before its current one.
        var current = Find(folder.AuthorityKey.Read()) is { IsAdopted: true } adopted ? adopted : ReadFirst();
        var hasFormer = former is not null && !Authorities.HaveSameKey(former.Own, current.Own);
        return new(current, hasFormer ? former : null, roots);

        Authority? Find(FileContent key)
        {
            foreach (var root in roots)
            {
                try
                {
                    return Authority.Read(file with { Bytes = Encoding.UTF8.GetBytes(root.ExportCertificatePem()) }, key, now);
                }
                catch (CryptographicException)
                {
                    // The key may be that of the next root.
                }
            }
            return null;
        }

        Authority ReadFirst()
        {
            try
            {
                return Authority.Read(file, folder.AuthorityKey.Read(), now);
            }
            catch (CryptographicException e) when (former is not null && roots.Length == 1)
            {
                var key = folder.AuthorityKey.Path;
                throw new UsageException($"{file.Path} lacks the root of {key}: if you restored an old file, put the newer "
                    + $"one back, for example from a node. If 'ca rekey' was interrupted, move {key} to a safe place, "
                    + $"copy {folder.FormerKey.Path} to that name, and repeat the command", e);
            }
        }
    }

    /// <summary>The certificates with the subject of the file's first, one for each key.</summary>
    public static X509Certificate2[] RootsIn(FileContent file)
    {
        var all = Pem.CertificatesIn(file);
        return [.. all.Where(root => root.Subject == all[0].Subject).DistinctBy(root => root.GetPublicKeyString())];
    }

    /// <summary>Brings the CA's certificates in a file up to date. Those of other CAs stay.</summary>
    /// <param name="roots">Take the place of the certificates with any of these keys. A file without one is left alone.</param>
    public void Replace(PrivateFile file, X509Certificate2[] roots)
    {
        var parts = Pem.CertificatesIn(file.Read()).ToLookup(root => Roots.Any(known => Authorities.HaveSameKey(known, root)));
        if (!parts.Contains(true) || parts[true].Select(root => root.Thumbprint).SequenceEqual(roots.Select(root => root.Thumbprint)))
            return;
        file.Write(string.Concat(roots.Concat(parts[false]).Select(root => root.ExportCertificatePem() + "\n")));
    }
}
