using System.ComponentModel;
using Dynamo.Cluster.Tests;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

/// <summary>An ext4 file system in an image file. A copy of the image has only the blocks that reached the "disk".</summary>
internal sealed class LoopDisk : IDisposable
{
    private readonly TempFolder _temp = new();

    public LoopDisk(int megabytes)
        : this(image => SmallDisk.Run("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_itable_init=0", image, $"{megabytes}m"))
    {
    }

    private LoopDisk(Action<string> makeImage)
    {
        makeImage(_temp.At("image"));
        SmallDisk.Run("mount", "-o", "loop,commit=600", _temp.At("image"), Directory.CreateDirectory(At("")).FullName);
    }

    public string At(string name) => _temp.At("mounted", name);

    public LoopDisk AfterPowerCut() => new(copy => File.Copy(_temp.At("image"), copy));

    public void Dispose()
    {
        SmallDisk.Run("umount", "--lazy", At(""));
        _temp.Dispose();
    }
}

public sealed class LoopDiskFactAttribute : FactAttribute
{
    private static readonly string? WhyNot = SmallDisk.WhyNot ?? TryMount();

    public LoopDiskFactAttribute() => Skip = WhyNot;

    private static string? TryMount()
    {
        try
        {
            new LoopDisk(megabytes: 16).Dispose();
            return null;
        }
        catch (Exception e) when (e is IOException or Win32Exception)
        {
            return $"needs mkfs.ext4 and a loop device: {e.Message}";
        }
    }
}
