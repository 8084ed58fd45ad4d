using System.Collections.Concurrent;
using System.Security.Cryptography;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Client;
using Dynamo.Client.Bulk;
using Dynamo.Core.Backup;

namespace Dynamo.Backup;

/// <summary>Saves each partition: the copy that all its holders share, or what their different copies say together.</summary>
internal sealed class PartitionParts(ClusterStores stores, IReadOnlyList<StoreCopy> copies, PartStore parts, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    private const int PartitionsAtOnce = 4;
    private readonly ConcurrentBag<PartChain> _saved = [];
    private long _bytesRead;

    /// <summary>Bytes of records that came from the nodes.</summary>
    public long BytesRead => Interlocked.Read(ref _bytesRead);

    public async Task<IReadOnlyCollection<PartChain>> SaveAsync()
    {
        var (count, done) = (stores.Ring.PartitionCount, 0);
        await Concurrently.ForEachAsync(Enumerable.Range(0, count), PartitionsAtOnce, async partition =>
        {
            await stores.WithoutLostAsync(() => SaveAsync(partition));
            progress?.Report(new BackupProgress("reading partitions", (double)Interlocked.Increment(ref done) / count, BytesRead));
        }, cancellation);
        return _saved;
    }

    private async Task SaveAsync(int partition)
    {
        var sources = stores.Coverage.Sources(partition).ToHashSet();
        // Equal copies are read from one node, a different one for each partition.
        var distinct = copies.Where(c => sources.Contains(c.Node) && c.Partitions.ContainsKey(partition))
            .GroupBy(c => c.Partitions[partition].Hash).OrderBy(c => c.Key, StringComparer.Ordinal).Select(c => c.ElementAt(partition % c.Count())).ToArray();
        if (distinct.Length == 0) return;
        PartDigest[] digests = [.. distinct.Select(c => c.Partitions[partition])];
        if (await parts.FindAsync(digests, cancellation) is not { } part)
        {
            part = await parts.SaveAsync(partition, [.. digests.Select(d => d.Hash)], to => distinct is [var only] ? CopyAsync(only, to) : MergeAsync(distinct, to), cancellation);
            if (distinct is [var sender] && part.Content.Hash != digests[0].Hash)
                throw new NodeLostException(sender.Node, NodeLostException.WrongDigest);
        }
        _saved.Add(part);

        async Task CopyAsync(StoreCopy from, PartWriter to)
        {
            await foreach (var page in PagesAsync(from, partition)) to.Add(page);
        }

        async Task MergeAsync(StoreCopy[] from, PartWriter to)
        {
            await foreach (var (key, set) in stores.Merged([.. from.Select(c => ItemsAsync(c, partition))])) to.Add(key, set);
        }
    }

    private async IAsyncEnumerable<BackupItem> ItemsAsync(StoreCopy from, int partition)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (var page in PagesAsync(from, partition))
        {
            hash.AppendData(page.Content.Span);
            foreach (var item in page.Items()) yield return item;
        }
        // The node skips records that became unreadable after it had hashed them.
        if (Convert.ToHexStringLower(hash.GetHashAndReset()) != from.Partitions[partition].Hash)
            throw new NodeLostException(from.Node, NodeLostException.WrongDigest);
    }

    private async IAsyncEnumerable<BackupPage> PagesAsync(StoreCopy from, int partition)
    {
        await foreach (var page in from.Store.PartitionAsync(partition))
        {
            Interlocked.Add(ref _bytesRead, page.Content.Length);
            yield return page;
        }
    }
}
