using System.Collections.Immutable;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Bench.Scale;

/// <summary>A node's keys, and the trees over them. All have one value but the overwritten one.</summary>
internal sealed class TreeNode
{
    private static readonly VersionSet Old = Written(VersionSet.Empty, 1);
    private static readonly VersionSet New = Written(Old, 2);
    private readonly StorageKey[] _keys;
    private readonly StorageKey? _overwritten;

    public TreeNode(Placement owners, StorageKey[] keys, StorageKey? overwritten = null)
    {
        (Owners, _keys, _overwritten) = (owners, keys, overwritten);
        Forest = new Forest(owners.View.Ring.PartitionCount);
        foreach (var key in keys) Forest.Scanned([(key, VersionCodec.Digest(key, SetOf(key)))]);
        Forest.Scanned([]);
    }

    public Placement Owners { get; }

    public Forest Forest { get; }

    public VersionSet SetOf(StorageKey key) => key == _overwritten ? New : Old;

    public Dictionary<StorageKey, ulong> DigestsOf(int partition, ImmutableArray<int> leaves)
    {
        var tokens = TreeAnswers.Tokens(partition, leaves, Forest);
        return _keys.Where(key => tokens.Any(range => key.Token.CompareTo(range.First) >= 0 && key.Token.CompareTo(range.Last) <= 0))
            .ToDictionary(key => key, key => VersionCodec.Digest(key, SetOf(key)));
    }

    private static VersionSet Written(VersionSet before, long count) =>
        before.Put(new Write(before.Clock, new byte[100], IsTombstone: false, WriteId: 0, TimestampMs: 0), new Dot(new Tenure(new StoreId(1), 1), count));
}
