namespace Dynamo.Storage.Backend;

/// <summary>The right bytes for a damaged part of a file that holds no record, and whose content the back end knows.</summary>
/// <param name="Part">The damaged part, for the log.</param>
/// <param name="IsOfResizedFile">
/// The file has the wrong length, and may lack records. Patch only a copy of it: the operator may still put the whole file back.
/// </param>
internal sealed record FilePatch(string Name, string Part, long Offset, byte[] Bytes, bool IsOfResizedFile)
{
    public void Apply(string folder)
    {
        var path = Path.Combine(folder, Name);
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(file, Bytes, Offset);
        RandomAccess.FlushToDisk(file);
    }
}
