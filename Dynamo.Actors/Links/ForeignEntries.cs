using Dynamo.Core.Indexes;
using Dynamo.Core.Links;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Actors.Links;

/// <summary>
/// Purges this node's copies of other sites' index entries, which crossed the links before 0.10.0. It writes no tombstones,
/// since those would delete the entries in their own site. A later pass drops what anti-entropy or a hint brings back.
/// </summary>
internal sealed class ForeignEntries(LinkNode node)
{
    private const int PageKeys = 1000;

    public async Task PurgeAsync()
    {
        var foreign = EntryScopes.Foreign(node.View.State, node.Name);
        foreach (var bucket in foreign.Order(StringComparer.Ordinal))
        {
            var range = KeyRange.All;
            while (node.Engine.ListKeys(range, StorageKey.EncodedStart(bucket, []), PageKeys) is [.., var last] page)
            {
                Mutation[] drops =
                [
                    .. from record in page
                       where IndexBucket.IsEntry(record.Key, foreign)
                       select new DropIfDigest(new(record.Key), record.Digest),
                ];
                if (drops.Length > 0) await node.InTurn(node.Engine.WriteAsync([.. drops]));
                await node.PauseAsync(node.Pace.Stretch(node.Settings.Links.Interval / 10));
                range = range with { After = last.Key };
            }
        }
    }
}
