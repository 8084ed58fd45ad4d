using System.Security.Cryptography.X509Certificates;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>The files of <c>dynamo credentials</c>. One command at a time has the folder open.</summary>
internal sealed class CredentialFolder : IDisposable
{
    public const string AuthorityName = "authority.pem";
    public const string RevokedName = "revoked.pem";
    public const string TokensName = "tokens";
    public const string SettingsName = "security.conf";
    public const string CertificateName = "certificate.pem";
    private const string IssuedName = "issued.pem";
    private readonly FileStream? _lock;

    /// <param name="isReadOnly">The command writes nothing, and so takes no lock.</param>
    /// <exception cref="UsageException">There is no such folder, or a file is lost, invalid or outdated.</exception>
    /// <exception cref="FailedException">Another command has it open.</exception>
    public CredentialFolder(string path, bool isReadOnly = false)
    {
        if (!Directory.Exists(path))
            throw new UsageException($"there is no folder '{path}': run 'dynamo credentials init', or give --folder");
        Root = path;
        if (isReadOnly) return;
        _lock = Lock();
        try
        {
            CheckOriginals();
        }
        catch
        {
            _lock.Dispose();
            throw;
        }
    }

    public string Root { get; }

    public PrivateFile Authority => At(AuthorityName);

    public PrivateFile AuthorityKey => At("authority.key");

    /// <summary>The CA's previous key, from the making of a new one until the previous one is retired.</summary>
    public PrivateFile FormerKey => At("former.key");

    /// <summary>Exists only beside a CA that this program has made.</summary>
    public PrivateFile Secret => At("cluster-secret");

    /// <summary>Every certificate that this program has signed, oldest first.</summary>
    public PrivateFile Issued => At(IssuedName);

    public PrivateFile Revoked => At(RevokedName);

    /// <summary>The database that <c>openssl ca</c> has left beside an adopted CA.</summary>
    public PrivateFile OpenSslIndex => At("index.txt");

    public PrivateFile Tokens => At(TokensName);

    /// <summary>Each node's folder is in here.</summary>
    public string Nodes => Path.Combine(Root, "nodes");

    private string Clients => Path.Combine(Root, "clients");

    public void Dispose() => _lock?.Dispose();

    public string FolderOf(Holder holder) => Path.Combine(holder.IsNode ? Nodes : Clients, holder.FolderName);

    public PrivateFile FileOf(Holder holder, string name) => new(Path.Combine(FolderOf(holder), name));

    /// <returns>Where the node has its folder, by its settings. Null: there are none, or they do not say.</returns>
    public string? NodePathOf(Holder holder) => CredentialText.NodePathIn(FileOf(holder, SettingsName).ReadOrEmpty());

    /// <summary>The files with each holder's latest certificate.</summary>
    public IEnumerable<PrivateFile> HeldCertificates() => OfHolders(CertificateName).Where(file => file.Exists);

    /// <summary>The files with the CAs that each holder trusts.</summary>
    public IEnumerable<PrivateFile> HeldAuthorities() => OfHolders(AuthorityName).Where(file => file.Exists);

    /// <summary>The certificates of all PEM files, oldest first. Those that other tools have signed count as older.</summary>
    public IEnumerable<X509Certificate2> ReadCertificates()
    {
        var adopted = Directory.EnumerateFiles(Root, "*.pem")
            .Where(path => Path.GetFileName(path) != IssuedName)
            .SelectMany(path => Pem.CertificatesIn(new PrivateFile(path).Read()))
            .OrderBy(certificate => certificate.NotBefore);
        return adopted.Concat(Pem.CertificatesIn(Issued.ReadOrEmpty())).DistinctBy(certificate => certificate.Thumbprint);
    }

    /// <summary>Each client's copy of the revocation lists. The folders of release 0.13 have none yet.</summary>
    public IEnumerable<PrivateFile> ClientLists() => FilesIn(Clients, RevokedName);

    /// <summary>Copies the revocation lists and the tokens to each node, so that none has old ones.</summary>
    public void UpdateNodes()
    {
        foreach (var (original, copy) in Copies().Where(pair => pair.Original.Exists)) copy.CopyFrom(original);
    }

    /// <summary>Writes the original last, so that a command that failed on a node's folder can be repeated.</summary>
    public void WriteTokens(string text)
    {
        foreach (var copy in FilesIn(Nodes, TokensName)) copy.Write(text);
        Tokens.Write(text);
    }

    private static IEnumerable<PrivateFile> FilesIn(string holders, string name) =>
        from holder in Directory.Exists(holders) ? Directory.GetDirectories(holders) : []
        select new PrivateFile(Path.Combine(holder, name));

    private IEnumerable<PrivateFile> OfHolders(string name) => FilesIn(Nodes, name).Concat(FilesIn(Clients, name));

    private FileStream Lock()
    {
        try
        {
            return new FileStream(At(".lock").Path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e)
        {
            throw new FailedException($"cannot lock {Root}, so nothing was changed: {e.Message}", e);
        }
    }

    // The originals will replace the nodes' files, so none may be lost or invalid, or undo a revocation.
    private void CheckOriginals()
    {
        if (Copies().FirstOrDefault(pair => pair.Copy.Exists && !pair.Original.Exists) is ({ } original, { } copy))
            throw new UsageException($"{original.Path} is missing: restore it, for example from {copy.Path}");
        if (Authority.Exists && !Tokens.Exists)
        {
            throw new UsageException($"{Tokens.Path} is missing: copy it from a node, as well as any {RevokedName}, "
                + "or create it empty if the cluster has no tokens");
        }
        _ = new TokenFile(this);
        if (!Revoked.Exists) return;
        var authority = AuthorityKeys.RootsIn(Authority.ReadOrEmpty());
        var revocations = new Revocations(authority, Revoked.Read());
        foreach (var file in FilesIn(Nodes, RevokedName).Where(file => file.Exists))
        {
            if (!revocations.Covers(new Revocations(authority, file.Read())))
                throw new UsageException($"{Revoked.Path} lacks a revocation of {file.Path}: append that file to it");
        }
    }

    private IEnumerable<(PrivateFile Original, PrivateFile Copy)> Copies() =>
        from name in (string[])[RevokedName, TokensName]
        from copy in FilesIn(Nodes, name)
        select (At(name), copy);

    private PrivateFile At(string name) => new(Path.Combine(Root, name));
}
