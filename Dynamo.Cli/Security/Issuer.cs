using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Dynamo.Cli.Shared;
using Dynamo.Core.Access;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>Issues, renews and revokes the certificates of a folder's CA.</summary>
internal sealed class Issuer
{
    private const string OldKey = "old-key";
    private readonly CredentialFolder _folder;
    private readonly DateTimeOffset _now;
    private readonly AuthorityKeys _keys;
    private readonly Authority _authority;
    private readonly Revocations _revocations;
    private readonly ILookup<string, X509Certificate2> _issued;

    /// <summary>Reads all files first, so that a malformed one stops a command before it writes.</summary>
    /// <exception cref="UsageException">The folder has no usable CA, or has lost a file.</exception>
    /// <exception cref="CryptographicException">A file is malformed.</exception>
    public Issuer(CredentialFolder folder, DateTimeOffset now)
    {
        _folder = folder;
        _now = now;
        _keys = AuthorityKeys.Read(folder, now);
        _authority = _keys.Current;
        var lists = folder.Revoked.Exists ? folder.Revoked.Read() : null;
        _revocations = new Revocations([.. _keys.All.Select(key => key.Own)], lists);
        _revocations.AddIndex(folder.OpenSslIndex.ReadOrEmpty(), now);
        _issued = folder.ReadCertificates().Where(HasIssued).ToLookup(Holder.NameOf, StringComparer.Ordinal);
        CheckRecords();
    }

    /// <summary>The CA's common name.</summary>
    public string Name => Holder.NameOf(_authority.Own);

    public DateTimeOffset Expiry => _authority.Expiry;

    /// <summary>A former root of another tool has no key identifier, so OpenSSL may take the new root for it.</summary>
    public bool HasAmbiguousRoots => _keys.Former is { HasKeyIdentifier: false };

    /// <summary>Makes a CA, an empty revocation list and the cluster secret.</summary>
    /// <param name="secret">Null: a random one.</param>
    public static Issuer Create(CredentialFolder folder, string? secret, DateTimeOffset now)
    {
        if (folder.Authority.Exists && folder.AuthorityKey.Exists)
            throw new UsageException($"{folder.Authority.Path} exists: issue certificates with that CA, or name another --folder");
        var remains = Array.FindAll([folder.Authority, folder.AuthorityKey, folder.Secret], file => file.Exists);
        if (remains.Length > 0)
        {
            throw new UsageException($"{folder.Root} has only a part of a CA: restore the rest, or, if 'init' was "
                + $"interrupted, delete {string.Join(" and ", remains.Select(file => file.Path))} and repeat it");
        }
        var (certificate, key) = Authority.Create(now);
        if (!folder.Tokens.Exists) folder.Tokens.Write(TokenFile.Header);
        if (!folder.Issued.Exists) folder.Issued.Write("");
        // No line end follows, because Kubernetes would take it for a part of the secret.
        folder.Secret.Write(secret ?? RandomNumberGenerator.GetHexString(64, lowercase: true));
        folder.AuthorityKey.Write(key);
        folder.Authority.Write(certificate);
        var issuer = new Issuer(folder, now);
        issuer.SaveSharedFiles();
        return issuer;
    }

    /// <param name="nodePath">Where the node will have its folder. Null: where it has it now, or the default.</param>
    /// <param name="overwrites">The name may be in use, and all files of its folder are replaced.</param>
    public X509Certificate2 Issue(Holder holder, int days, string? nodePath, bool overwrites)
    {
        var similar = _issued.FirstOrDefault(name => name.Key.Equals(holder.Name, StringComparison.OrdinalIgnoreCase));
        if (similar is not null && !_issued.Contains(holder.Name))
            throw new UsageException($"the name {similar.Key} is in use, and some systems would give both one folder");
        if (!overwrites && similar is not null)
            throw new UsageException($"the name {holder.Name} is in use: renew it, or add --force to issue it anew");
        if (!overwrites && Directory.Exists(_folder.FolderOf(holder)))
            throw new UsageException($"{_folder.FolderOf(holder)} exists: add --force to overwrite its files");
        return Write(holder, days, nodePath, overwrites);
    }

    /// <summary>Signs a new key under the name's latest subject. The earlier certificates stay valid.</summary>
    /// <param name="hosts">Empty: those of the latest certificate.</param>
    public X509Certificate2 Renew(string name, IReadOnlyList<string> hosts, int days, string? nodePath)
    {
        var latest = CertificatesOf(name)[^1];
        if (_revocations.Contains(latest))
            throw new UsageException($"{name} is revoked: to admit it again, use 'dynamo credentials issue' with --force");
        var holder = Holder.Of(latest);
        if (holder.Role.Length == 0)
            throw new UsageException($"{name} has no role. For HTTPS, renew each node's own certificate with --host");
        var settings = _folder.FileOf(holder, CredentialFolder.SettingsName);
        if (nodePath is not null && settings.Exists && nodePath.TrimEnd('/', '\\') != _folder.NodePathOf(holder))
            throw new UsageException($"a renewal keeps {settings.Path}: to change its paths, delete it first");
        return Write(holder.WithHosts(hosts), days, nodePath, overwrites: false);
    }

    /// <returns>The name's certificates, which are all revoked now.</returns>
    public X509Certificate2[] Revoke(string name)
    {
        var all = CertificatesOf(name);
        foreach (var certificate in all) _revocations.Add(certificate, _now);
        SaveSharedFiles();
        var keyless = _keys.FormerRoots.Where(root => _keys.Former is null || !Authorities.HaveSameKey(root, _keys.Former.Own));
        if (keyless.Any(root => all.Any(certificate => Authority.HasIssued(root, certificate))))
        {
            throw new FailedException($"the revocation is saved, but the folder lacks the former key: nodes accept {name}'s "
                + "certificates of that key until 'dynamo credentials ca retire'");
        }
        return all;
    }

    /// <summary>The CA's certificates, and then the issued ones by name, oldest first.</summary>
    public IEnumerable<(string Role, X509Certificate2 Certificate, string State)> List()
    {
        yield return ("CA", _authority.Own, Expiry < _now ? "expired" : "current");
        foreach (var former in _keys.FormerRoots) yield return ("CA", former, OldKey);
        foreach (var certificate in _issued.OrderBy(name => name.Key, StringComparer.Ordinal).SelectMany(all => all))
            yield return (TlsSettings.UnitOf(certificate), certificate, StateOf(certificate));
    }

    /// <summary>Signs the CA's key again.</summary>
    /// <returns>The new expiry.</returns>
    public DateTimeOffset Extend()
    {
        DemandRoot();
        using var extended = _authority.Extend();
        _keys.Replace(_folder.Authority, [.. _keys.Roots.Select(root => Authorities.HaveSameKey(root, extended) ? extended : root)]);
        // The revocation list ends with the CA.
        new Issuer(_folder, _now).SaveSharedFiles(signsAgain: true);
        return new DateTimeOffset(extended.NotAfter);
    }

    /// <summary>Gives the CA a new key. The former one stays trusted until <see cref="Retire"/>.</summary>
    /// <remarks>Until the new key has signed a certificate, a repeated call only finishes the first.</remarks>
    /// <returns>The CA as it is now.</returns>
    public Issuer Rekey()
    {
        DemandRoot();
        if (_keys.Former is not null)
        {
            SaveSharedFiles();
            if (_issued.SelectMany(all => all).All(IsOfFormerKey)) return this;
            throw new UsageException("the CA has a new key already: finish with 'dynamo credentials ca retire' first");
        }
        var (root, key) = _authority.WithNewKey();
        // OpenSSL tries only the first root that key identifiers do not rule out. Other tools' certificates may have none.
        var keepsPlace = _authority.IsAdopted && _authority.HasKeyIdentifier;
        _folder.FormerKey.Write(_folder.AuthorityKey.Read().Bytes);
        _folder.AuthorityKey.Write(key);
        _keys.Replace(_folder.Authority, keepsPlace ? [.. _keys.Roots, root] : [root, .. _keys.Roots]);
        var rekeyed = new Issuer(_folder, _now);
        rekeyed.SaveSharedFiles();
        return rekeyed;
    }

    /// <summary>Removes the former key, and all former roots with their revocation lists. It needs no former key.</summary>
    public void Retire()
    {
        if (_keys.FormerRoots.Length == 0)
            throw new UsageException("the CA has no former key: 'dynamo credentials ca rekey' comes first");
        string[] left = [.. _issued.Where(name => StateOf(name.Last()) == OldKey).Select(name => name.Key)];
        if (left.Length > 0)
            throw new UsageException($"these names still depend on the former key: {string.Join(", ", left)}. Renew or revoke them first");
        foreach (var root in _keys.FormerRoots) _revocations.RemoveListOf(root);
        // The CA's own files come last, so that an interrupted command can be repeated.
        _folder.Revoked.Write(_revocations.ToPem([_authority]));
        CopyToHolders(_folder.ClientLists());
        foreach (var file in _folder.HeldAuthorities().Append(_folder.Authority)) _keys.Replace(file, [_authority.Own]);
        File.Delete(_folder.FormerKey.Path);
    }

    public string CredentialOf(Holder holder) => Credentials.OfCertificate(Name, holder.Name);

    private bool HasIssued(X509Certificate2 certificate) => _keys.Roots.Any(root => Authority.HasIssued(root, certificate));

    private bool IsOfFormerKey(X509Certificate2 certificate) =>
        _keys.FormerRoots.Any(root => Authority.HasIssued(root, certificate));

    private string StateOf(X509Certificate2 certificate)
    {
        if (_revocations.Contains(certificate)) return "revoked";
        if (new DateTimeOffset(certificate.NotAfter) < _now) return "expired";
        if (!ReferenceEquals(certificate, _issued[Holder.NameOf(certificate)].Last())) return "renewed";
        return IsOfFormerKey(certificate) ? OldKey : "current";
    }

    private void DemandRoot()
    {
        if (!Authorities.IsRoot(_authority.Own))
            throw new UsageException($"{Name} is an intermediate CA: get its new certificate from {_authority.Own.Issuer}");
    }

    private X509Certificate2[] CertificatesOf(string name) => _issued.Contains(name) ? [.. _issued[name]]
        : throw new UsageException($"no PEM file in {_folder.Root} has a certificate of this CA for the name '{name}'");

    // A certificate without a record would escape its revocation, and a lost secret would vanish from the settings.
    private void CheckRecords()
    {
        var recorded = _issued.SelectMany(all => all).Select(issued => issued.Thumbprint).ToHashSet(StringComparer.Ordinal);
        foreach (var file in _folder.HeldCertificates())
        {
            if (Pem.CertificatesIn(file.Read()).Where(HasIssued).All(held => recorded.Contains(held.Thumbprint)))
                continue;
            throw new UsageException($"{_folder.Issued.Path} is missing or outdated: restore it, and append "
                + $"{file.Path} if it still lacks that certificate");
        }
        if (!_folder.Revoked.Exists && _folder.ClientLists().FirstOrDefault(file => file.Exists) is { } copy)
            throw new UsageException($"{_folder.Revoked.Path} is missing: restore it, for example from {copy.Path}");
        if (!_authority.IsAdopted && Array.Find([_folder.Issued, _folder.Secret], file => !file.Exists) is { } lost)
            throw new UsageException($"{lost.Path} is missing: restore it from the folder's backup");
    }

    private X509Certificate2 Write(Holder holder, int days, string? nodePath, bool overwrites)
    {
        if (_authority.Expiry <= _now)
        {
            throw new UsageException(
                $"{_folder.Authority.Path} expired on {_authority.Expiry.UtcDateTime:yyyy-MM-dd}: run 'dynamo credentials ca extend'");
        }
        nodePath ??= _folder.NodePathOf(holder) ?? CredentialText.DefaultNodePath;
        var secret = _folder.Secret.Exists ? CredentialText.SecretIn(_folder.Secret.Read()) : null;
        var certificate = _authority.Sign(holder, days);
        var pem = certificate.ExportCertificatePem() + "\n";
        // Record it first: a certificate without a record could not be revoked.
        _folder.Issued.Write($"{_folder.Issued.ReadOrEmpty().ToText()}\n{pem}");
        _folder.FileOf(holder, CredentialText.Pkcs12NameOf(holder)).Write(certificate.Export(X509ContentType.Pkcs12, ""));
        _folder.FileOf(holder, CredentialFolder.CertificateName).Write(pem);
        WriteOnce(CredentialFolder.AuthorityName, _folder.Authority.Read().ToText());
        if (holder.IsNode) WriteOnce(CredentialFolder.SettingsName, CredentialText.NodeSettings(nodePath, secret));
        // Another client's folder may be read-only.
        SaveSharedFiles(clientLists: holder.IsNode ? [] : [_folder.FileOf(holder, CredentialFolder.RevokedName)]);
        return certificate;

        // The user may have edited these files.
        void WriteOnce(string name, string text)
        {
            var file = _folder.FileOf(holder, name);
            if (overwrites || !file.Exists) file.Write(text);
        }
    }

    /// <param name="clientLists">The clients' revocation lists to update. Null: all.</param>
    private void SaveSharedFiles(bool signsAgain = false, IEnumerable<PrivateFile>? clientLists = null)
    {
        // The roots come first, because a node cannot start with a list whose root it lacks.
        foreach (var file in _folder.HeldAuthorities()) _keys.Replace(file, _keys.Roots);
        if (signsAgain || _revocations.IsChanged) _folder.Revoked.Write(_revocations.ToPem(_keys.All));
        CopyToHolders(clientLists ?? _folder.ClientLists());
    }

    private void CopyToHolders(IEnumerable<PrivateFile> clientLists)
    {
        _folder.UpdateNodes();
        foreach (var file in clientLists) file.CopyFrom(_folder.Revoked);
    }
}
