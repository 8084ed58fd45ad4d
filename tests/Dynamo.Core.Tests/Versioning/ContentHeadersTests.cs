using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Versioning;

public sealed class ContentHeadersTests
{
    private static readonly Write Plain = new(CausalContext.Empty, "v"u8.ToArray(), false, 0, 0);

    [Fact]
    public void Headers_survive_encoding_and_a_reader_that_skips_them_sees_the_same_set() => Seeds.Run(200, random =>
    {
        string Text() => new('x', random.Next(2) * random.Next(ContentHeaders.MaxLength + 1));
        var writes = Enumerable.Range(0, random.Next(1, 5))
            .Select(_ => Plain with { Content = ContentHeaders.Of(Text(), Text()) }).ToArray();
        var (set, bare) = (SetOf(writes), SetOf([.. writes.Select(_ => Plain)]));

        var from = new ByteReader(Encoded(set));
        var back = VersionCodec.ReadVersionSet(ref from);
        Assert.Equal(writes.Select(w => w.Content), back.Siblings.Select(s => s.Content));
        Assert.Equal(VersionCodec.Digest(StorageKey.Of("k"), bare), VersionCodec.Digest(StorageKey.Of("k"), back));
        Assert.InRange(Encoded(set).Length, 0, set.Bytes);

        // Older releases read a plain context, then the siblings.
        var old = new ByteReader(Encoded(set));
        var again = new ByteWriter();
        VersionCodec.Write(again, VersionCodec.ReadContext(ref old));
        again.Append(old.Rest);
        Assert.Equal(Encoded(bare), again.ToArray());
    });

    [Fact]
    public void A_get_reports_metadata_for_exactly_the_values_it_returns()
    {
        var png = ContentHeaders.Of("image/png", null);
        var set = SetOf(
            Plain with { ExpiresMs = 100, Content = png }, Plain with { IsTyped = true, ExpiresMs = 170 },
            Plain with { IsTombstone = true }, Plain, Plain with { ExpiresMs = 130, Content = png });
        var metadata = ReadMetadata.Of(set, nowMs: 100);
        Assert.Equal([new(null, 0), new(png, 30)], metadata.Values.ToArray());
        Assert.Equal(70, metadata.DataTtlMs);
    }

    [Fact]
    public void A_line_break_is_never_decoded_into_a_header() => Assert.Throws<MalformedBytesException>(() =>
    {
        var from = new ByteReader(new byte[] { 1, (byte)'\n', 0 });
        ContentHeaders.Read(ref from);
    });

    private static VersionSet SetOf(params Write[] writes) => writes.Index().Aggregate(
        VersionSet.Empty, (set, write) => set.Put(write.Item, new Dot(new Tenure(new StoreId(1), 1), write.Index + 1)));

    private static byte[] Encoded(VersionSet set)
    {
        var to = new ByteWriter();
        VersionCodec.Write(to, set);
        return to.ToArray();
    }
}
