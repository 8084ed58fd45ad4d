using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class BucketCodec
{
    public static void Write(ByteWriter to, PatchBucket m)
    {
        to.Text(m.Patch.Bucket);
        to.Nullable(m.Patch.Options, StateCodec.Write);
        to.Optional(m.Patch.AllowsStale, (_, isAllowed) => to.Bool(isAllowed));
        to.Optional(m.Patch.FeedRetentionMs, (_, ms) => to.Count(ms));
        to.Optional(m.Patch.Sites, (_, sites) => to.List(sites, to.Text));
        to.Bool(m.IsDryRun);
    }

    public static PatchBucket ReadPatch(ref ByteReader from) => new(
        new BucketPatch(from.Text())
        {
            Options = from.Nullable(StateCodec.ReadOptions),
            AllowsStale = from.Optional((ref part) => part.Bool()),
            FeedRetentionMs = from.Optional((ref part) => part.Count()),
            Sites = from.Optional((ref part) => part.Texts()),
        },
        from.Bool());

    public static void Write(ByteWriter to, BucketStates m) => to.List(m.Buckets, bucket =>
    {
        to.Text(bucket.Name);
        to.Count(bucket.Entry.Version);
        StateCodec.Write(to, bucket.Entry.Options);
        to.Count(bucket.Stale.Version);
        to.Count(bucket.Feed.Id);
        to.Count(bucket.Feed.RetentionMs);
        to.Nullable(bucket.Sites, (_, sites) =>
        {
            to.Count(sites.Version);
            to.List(sites.Items, to.Text);
        });
        to.Nullable(bucket.Move, MoveCodec.Write);
    });

    public static BucketStates ReadStates(ref ByteReader from) => new(from.List(15, ReadState));

    private static BucketReport ReadState(ref ByteReader from) => new(
        from.Text(), new(from.Count(), StateCodec.ReadOptions(ref from)), new(from.Count()), new(from.Count(), from.Count()),
        from.Nullable((ref sites) => new Revised<string>(sites.Count(), sites.Texts())), from.Nullable(MoveCodec.ReadMove));
}
