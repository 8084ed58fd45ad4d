using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class RequiredStoreTests
{
    [Theory]
    [InlineData("rocksdb")]
    [InlineData("sqlite")]
    public void A_folder_without_a_store_is_refused_and_the_flag_allows_one_empty_start(string engine)
    {
        using var folder = new StoreFolder(engine);
        var settings = new StorageSettings(engine, StoreFolder.Settings with { DataDir = folder.Data }) { RequiresStore = true };

        AssertRefused();
        AssertRefused();
        File.WriteAllText(folder.At("start-empty"), "");
        Start();
        Start();
        Assert.False(File.Exists(folder.At("start-empty")));

        Directory.Move(folder.Data, $"{folder.Data}.unmounted");
        AssertRefused();

        void Start() => StorageEngines.Open(settings, "dynamo", new("n1")).Dispose();

        void AssertRefused()
        {
            Assert.Contains(folder.At("start-empty"), Assert.Throws<StoreException>(Start).Message, StringComparison.Ordinal);
            Assert.Empty(StoreFolder.Contents(folder.Data));
        }
    }
}
