using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Dump;

/// <summary>A temporary folder of links, in which a store's files can be gathered and patched without changing them.</summary>
internal sealed class FolderOverlay : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("dynamo-").FullName;

    public void Add(IEnumerable<FileInfo> files, IReadOnlyList<FilePatch> patches)
    {
        // A link has a length of its own, so an empty log would seem to have content.
        foreach (var file in files.Where(file => file.Length > 0))
        {
            var link = System.IO.Path.Combine(Path, file.Name);
            if (patches.Any(patch => patch.Name == file.Name) || !TryLink(file, link)) Copy(file, link);
        }
        foreach (var patch in patches) patch.Apply(Path);
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);

    private static bool TryLink(FileInfo file, string link)
    {
        try
        {
            File.CreateSymbolicLink(link, file.FullName);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Windows reserves links for privileged users.
            return false;
        }
    }

    // File.Copy would keep a write protection.
    private static void Copy(FileInfo file, string path)
    {
        using var from = file.OpenRead();
        using var to = new FileStream(path, FileMode.CreateNew);
        from.CopyTo(to);
    }
}
