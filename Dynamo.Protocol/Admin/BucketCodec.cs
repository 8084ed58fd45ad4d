using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class BucketCodec
{
    public static void Write(ByteWriter to, PatchBucket m)
    {
        to.Text(m.Patch.Bucket);
        to.List(m.Patch.Values, option =>
        {
            to.Text(option.Key);
            to.Count(option.Value);
        });
        to.Optional(m.Patch.IfVersion, (_, version) => to.Count(version));
        to.Optional(m.Patch.Sites, (_, sites) => to.List(sites, to.Text));
        to.Bool(m.IsDryRun);
        to.Optional(m.Patch.Index, (_, index) =>
        {
            to.Text(index.Register);
            to.Text(index.Value);
        });
    }

    public static PatchBucket ReadPatch(ref ByteReader from)
    {
        var patch = new BucketPatch(from.Text());
        var values = patch.Values.SetItems(from.List(2, (ref option) => KeyValuePair.Create(option.Text(), option.Count())));
        patch = patch with { Values = values, IfVersion = ReadNumber(ref from), Sites = ReadSites(ref from) };
        var isDryRun = from.Bool();
        return new(patch with { Index = from.Optional((ref index) => (index.Text(), index.Text())) }, isDryRun);
    }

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

    private static long? ReadNumber(ref ByteReader from) => from.Optional((ref part) => part.Count());

    private static ImmutableArray<string>? ReadSites(ref ByteReader from) => from.Optional((ref part) => part.Texts());
}
