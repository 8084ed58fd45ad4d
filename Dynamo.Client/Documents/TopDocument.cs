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
    /// <summary>Present if the key is shown in hex, since a text may begin with 0x too.</summary>
    public bool? KeyIsHex { get; init; }

    /// <summary>Likewise for the sort key.</summary>
    public bool? SortIsHex { get; init; }

    public static TopKey Of(Ranked<StorageKey> row)
    {
        var key = StorageKey.KeyText(row.Item.Key);
        var sort = row.Item.IsItem ? StorageKey.KeyText(row.Item.SortKey) : null;
        return new(row.Item.Bucket, key, sort, row.Value)
        {
            KeyIsHex = IsHex(key, row.Item.Key),
            SortIsHex = sort is null ? null : IsHex(sort, row.Item.SortKey),
        };
    }

    // A text has no more characters than bytes.
    private static bool? IsHex(string shown, ReadOnlySpan<byte> bytes) => shown.Length > bytes.Length ? true : null;
}

internal sealed record TopName(string Name, long Value);
