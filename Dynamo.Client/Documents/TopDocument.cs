using Dynamo.Client.Admin;
using Dynamo.Core.Measurement;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Documents;

/// <summary>The busiest and largest keys of the last minute: see <see cref="TopLists"/>.</summary>
internal sealed record TopDocument(
    IReadOnlyList<TopKey> Requests, IReadOnlyList<TopKey> Bytes, IReadOnlyList<TopKey> Largest,
    IReadOnlyList<TopKey> Siblings, IReadOnlyList<TopName> Buckets, IReadOnlyList<TopName> Credentials,
    IReadOnlyList<TopName> Refused, IReadOnlyList<string> Silent)
{
    public const int DefaultRows = 10;

    /// <exception cref="DynamoException">No member responds.</exception>
    public static async Task<TopDocument> ReadAsync(
        DynamoAdmin admin, ClusterInfo cluster, int rows, TimeSpan timeout, CancellationToken cancellation)
    {
        var reports = await admin.Nodes.AskAllAsync(
            cluster.Directory,
            member => admin.Nodes.AskRootAsync<TopReport>(member.Address, new TopRequest(), timeout, cancellation),
            cancellation).ConfigureAwait(false);
        if (!reports.Received.Any())
            throw admin.Nodes.NoAnswer(cluster.Present.Select(m => m.Address), timeout);
        var top = TopLists.Merge([.. reports.Received.Select(report => report.Lists)], rows);
        return new(
            Keys(top.Requests), Keys(top.Bytes), Keys(top.Sizes), Keys(top.Siblings),
            Names(top.Buckets), Names(top.Credentials), Names(top.Refusals), [.. reports.Skipped.Select(node => node.Name)]);

        static TopKey[] Keys(IEnumerable<Ranked<StorageKey>> list) => [.. list.Select(TopKey.Of)];

        static TopName[] Names(IEnumerable<Ranked<string>> list) => [.. list.Select(row => new TopName(row.Item, row.Value))];
    }
}

/// <summary>Key and sort key are printable text, or else hex after 0x.</summary>
internal sealed record TopKey(string Bucket, string Key, string? Sort, long Value)
{
    public static TopKey Of(Ranked<StorageKey> row) => new(
        row.Item.Bucket, StorageKey.KeyText(row.Item.Key),
        row.Item.IsItem ? StorageKey.KeyText(row.Item.SortKey) : null, row.Value);
}

internal sealed record TopName(string Name, long Value);
