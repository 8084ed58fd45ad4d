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
    private const string IssuedName = "issued.pem";
    private readonly FileStream _lock;

    /// <exception cref="UsageException">There is no such folder, or it has lost a file.</exception>
    /// <exception cref="FailedException">Another command has it open.</exception>
    public CredentialFolder(string path)
    {
        if (!Directory.Exists(path))
            throw new UsageException($"there is no folder '{path}': run 'dynamo credentials init', or give --folder");
        Root = path;
        // Starting such a file anew would drop the revocations or the tokens from every node's folder.
        if (Copies().FirstOrDefault(pair => pair.Copy.Exists && !pair.Original.Exists) is ({ } original, { } copy))
            throw new UsageException($"{original.Path} is missing: restore it, for example from {copy.Path}");
        try
        {
            _lock = new FileStream(At(".lock").Path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e)
        {
            throw new FailedException($"cannot lock {path}, so nothing was changed: {e.Message}", e);
        }
    }

    public string Root { get; }

    public PrivateFile Authority => At(AuthorityName);

    public PrivateFile AuthorityKey => At("authority.key");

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

    public void Dispose() => _lock.Dispose();

    public string FolderOf(Holder holder) =>
        Path.Combine(holder.IsNode ? Nodes : Path.Combine(Root, "clients"), holder.FolderName);

    public PrivateFile FileOf(Holder holder, string name) => new(Path.Combine(FolderOf(holder), name));

    /// <summary>The certificates of all PEM files, oldest first. Those that other tools have signed count as older.</summary>
    public IEnumerable<X509Certificate2> ReadCertificates()
    {
        var adopted = Directory.EnumerateFiles(Root, "*.pem")
            .Where(path => Path.GetFileName(path) != IssuedName)
            .SelectMany(path => Pem.CertificatesIn(new PrivateFile(path).Read()))
            .OrderBy(certificate => certificate.NotBefore);
        return adopted.Concat(Pem.CertificatesIn(Issued.ReadOrEmpty())).DistinctBy(certificate => certificate.Thumbprint);
    }

    /// <summary>Copies the revocation lists and the tokens into each node's folder, so that none has old ones.</summary>
    public void UpdateNodes()
    {
        foreach (var (original, copy) in Copies().Where(pair => pair.Original.Exists))
        {
            var content = original.Read().Bytes;
            if (!copy.Exists || !copy.Read().Bytes.SequenceEqual(content)) copy.Write(content);
        }
    }

    private IEnumerable<(PrivateFile Original, PrivateFile Copy)> Copies() =>
        from node in Directory.Exists(Nodes) ? Directory.GetDirectories(Nodes) : []
        from name in (string[])[RevokedName, TokensName]
        select (At(name), new PrivateFile(Path.Combine(node, name)));

    private PrivateFile At(string name) => new(Path.Combine(Root, name));
}
