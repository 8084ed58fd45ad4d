using Dynamo.Actors.Settings;
using Dynamo.Core.Buckets;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// The default N and conflict mode with which a store has served. Under another N its keys would be looked for on other
/// nodes, and under another mode siblings would be merged away.
/// </summary>
internal static class SavedDefaults
{
    private const string Name = "defaults";

    /// <exception cref="StoreException">The settings differ from the saved ones.</exception>
    public static void Check(IStorageEngine engine, DynamoSettings settings)
    {
        if (engine.GetMeta(Name) is not [var n, var mode] saved || saved.SequenceEqual(BytesOf(settings.Bucket))) return;
        var conflicts = (ConflictMode)mode == ConflictMode.Siblings ? "siblings" : "last-write-wins";
        throw new StoreException(
            $"the cluster of node {settings.Node.Id} has dynamo.bucket.n = {n} and dynamo.bucket.conflicts = {conflicts}, "
            + "and other defaults would hide or discard its data: set them back, and change a bucket with 'dynamo admin bucket'");
    }

    /// <summary>Call once the settings are known to be the cluster's.</summary>
    public static Task SaveAsync(IStorageEngine engine, BucketOptions defaults) =>
        engine.SetMetaAsync(Name, BytesOf(defaults));

    private static byte[] BytesOf(BucketOptions defaults) => [(byte)defaults.Quorum.N, (byte)defaults.Conflicts];
}
