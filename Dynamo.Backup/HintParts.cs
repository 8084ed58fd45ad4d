using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Core.Backup;

namespace Dynamo.Backup;

/// <summary>Saves the hints of all nodes: a hint may be the only copy of an acknowledged write. Each partition that has any gets one part.</summary>
internal sealed class HintParts(ClusterStores stores, PartStore parts, CancellationToken cancellation)
{
    public bool HasItems { get; private set; }

    public async Task<IReadOnlyList<PartChain>> SaveAsync()
    {
        var saved = new List<PartChain>();
        await stores.WithoutLostAsync(async () =>
        {
            saved.Clear();
            await SaveAsync(await stores.HintsAsync(), saved);
        });
        return saved;
    }

    private async Task SaveAsync(IAsyncEnumerable<BackupItem> hints, List<PartChain> saved)
    {
        await using var hint = hints.GetAsyncEnumerator(cancellation);
        var isThere = await hint.MoveNextAsync();
        while (isThere)
        {
            var partition = PartitionOf(hint.Current);
            saved.Add(await parts.SaveAsync(partition, [], FillAsync, cancellation));

            async Task FillAsync(PartWriter part)
            {
                while (isThere && PartitionOf(hint.Current) == partition)
                {
                    HasItems |= hint.Current.Key.IsItem;
                    part.Add(hint.Current.Key, hint.Current.Set);
                    isThere = await hint.MoveNextAsync();
                }
            }
        }
    }

    private int PartitionOf(BackupItem item) => stores.Ring.PartitionOf(item.Key.Token);
}
