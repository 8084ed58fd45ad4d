namespace Dynamo.Actors.Links;

/// <summary>
/// Finds the buckets of which this node has keys although they stay in other sites. The site took these writes before it
/// learned the bucket's list. They were acknowledged, so only the operator may remove them.
/// </summary>
internal sealed class StrandedBuckets(LinkNode node)
{
    private const int PageBuckets = 1000;
    private const int MaxWarnings = 5;

    private List<string> _found = [];

    public async Task FindAsync()
    {
        var (found, after) = (new List<string>(), "");
        while (node.Links.Scopes.Keys.Any(IsElsewhere) && node.Engine.BucketSizes(after, PageBuckets) is [.., var last] page)
        {
            found.AddRange(page.Where(size => size.Keys > 0).Select(size => size.Bucket).Where(IsElsewhere));
            after = last.Bucket;
            await node.PauseAsync(node.Settings.Links.Interval);
        }
        _found = found;
    }

    public IEnumerable<string> Warnings() => _found.Where(IsElsewhere).Take(MaxWarnings).Select(bucket =>
        $"{node.Name} took keys of bucket {bucket} before it learned that the bucket stays in "
        + $"{string.Join(", ", node.Links.Scopes[bucket].Items)}: no site serves them until the bucket's list includes {node.Name}");

    private bool IsElsewhere(string bucket) => node.Links.Strands(node.Name, bucket);
}
