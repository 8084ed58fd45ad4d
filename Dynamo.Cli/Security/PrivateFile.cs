using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;
using System.Text;
using Dynamo.Cli.Shared;
using Dynamo.Remoting;

namespace Dynamo.Cli.Security;

/// <summary>A file that only its owner can read, and that is replaced atomically.</summary>
internal sealed record PrivateFile(string Path)
{
    public bool Exists => File.Exists(Path);

    public FileContent Read() => new(Path, File.ReadAllBytes(Path));

    public FileContent ReadOrEmpty() => Exists ? Read() : new FileContent(Path, []);

    /// <summary>Writes only if the content differs.</summary>
    public void CopyFrom(PrivateFile original)
    {
        var content = original.Read().Bytes;
        if (!Exists || !Read().Bytes.SequenceEqual(content)) Write(content);
    }

    public void Write(string text) => Write(Encoding.UTF8.GetBytes(text));

    public void Write(byte[] content)
    {
        new FileInfo(Path).Directory!.Create();
        AtomicFile.Write(Path, content, path => OperatingSystem.IsWindows() ? CreateOnWindows(path) : CreateOnUnix(path));
    }

    [UnsupportedOSPlatform("windows")]
    private static FileStream CreateOnUnix(string path) => new(path, new FileStreamOptions
    {
        Mode = FileMode.CreateNew,
        Access = FileAccess.Write,
        UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
    });

    [SupportedOSPlatform("windows")]
    private static FileStream CreateOnWindows(string path)
    {
        using var owner = WindowsIdentity.GetCurrent();
        var rights = new FileSecurity();
        rights.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        rights.AddAccessRule(new FileSystemAccessRule(owner.User!, FileSystemRights.FullControl, AccessControlType.Allow));
        return new FileInfo(path).Create(
            FileMode.CreateNew, FileSystemRights.Write, FileShare.None, bufferSize: 4096, FileOptions.None, rights);
    }
}
