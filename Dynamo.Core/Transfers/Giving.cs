using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Transfers;

/// <summary>One partition being searched for records that this node does not own, with the progress of the search.</summary>
/// <param name="change">The number of the last change of ring or buckets when the search began.</param>
internal sealed class Giving(int partition, int change, TimeSpan began)
{
    private long _bytes;

    public int Partition { get; internal set; } = partition;

    /// <summary>Set if the search is for the keys of a moving bucket. It then crosses partitions, and drops nothing.</summary>
    internal (string Name, BucketMove Move)? Bucket { get; init; }

    /// <summary>When the bucket's next page is due.</summary>
    internal TimeSpan DueAt { get; set; } = began;

    /// <summary>The primary of the bucket's next key that is down.</summary>
    internal NodeId? Awaited { get; set; }

    /// <summary>The ring was split, so the partition's number names other tokens.</summary>
    internal bool IsOutdated { get; set; }

    public int Change => change;

    public TimeSpan Began { get; } = began;

    public bool FoundNothing { get; private set; } = true;

    /// <summary>The last key searched; null before the first.</summary>
    public StorageKey? Cursor { get; private set; }

    public long Dropped { get; private set; }

    public void Passed(StorageKey last) => Cursor = last;

    public void Gave(int dropped, long bytes)
    {
        FoundNothing = false;
        Dropped += dropped;
        _bytes += bytes;
    }

    public PartitionProgress Progress(HashRing ring, TimeSpan now) => new(Partition, null, Dropped, _bytes, ring.Covered(Partition, Cursor), now - Began, "");
}
