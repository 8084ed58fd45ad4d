using System.Runtime.Versioning;
using Dynamo.Core.Ring;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class FolderModeTests
{
    [LinuxFact]
    [SupportedOSPlatform("linux")]
    public void A_new_store_is_closed_to_other_users_whatever_the_umask()
    {
        using var folder = new StoreFolder();
        var data = Path.Combine(folder.Data, "new");
        using var store = StorageEngines.Open(new("sqlite", StoreFolder.Settings with { DataDir = data }), "c", new NodeId("n1"));

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(data));
    }
}
