namespace Dynamo.Storage.Backend;

/// <summary>The right bytes for a damaged part of a file that holds no record, and whose content the back end knows.</summary>
internal sealed record FilePatch(string Name, long Offset, byte[] Bytes)
{
    public void Apply(string folder)
    {
        var path = Path.Combine(folder, Name);
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(file, Bytes, Offset);
        RandomAccess.FlushToDisk(file);
    }
}
