using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Versioning;

public sealed class SetRoundTripTests
{
    private static readonly StorageKey Key = StorageKey.Of("k");

    [Fact]
    public void A_set_survives_encoding() => Seeds.Run(500, random =>
    {
        foreach (var set in History(random).Sets)
        {
            var read = Read(BytesOf(set));
            Assert.Equal((set.IsEmpty, set.ValueBytes, set.Bytes, set.LoneDot), (read.IsEmpty, read.ValueBytes, read.Bytes, read.LoneDot));
            Assert.Equal(VersionCodec.Digest(Key, set), VersionCodec.Digest(Key, read));
            Assert.All(set.Siblings, sibling => Assert.True(read.Has(sibling.Dot)));
            Assert.Equal(BytesOf(set), BytesOf(read));
            Assert.Equal((set, set.Clock), (read, read.Clock));
        }
    });

    [Fact]
    public void A_context_survives_sealing() =>
        Seeds.Run(500, random => Assert.All(History(random).Seen, context => Assert.Equal(context, Opened(context))));

    [Theory]
    [InlineData(127)]
    [InlineData(16383)]
    [InlineData(long.MaxValue - 1)]
    public void A_count_may_take_a_byte_more_with_the_next_dot(long count)
    {
        Dot[] vector = [new(new Tenure(new StoreId(1), count), count), new(new Tenure(new StoreId(2), 1), 1)];
        var (context, dot) = (CausalContext.Of(vector, []), vector[0] with { Count = count + 1 });
        var write = new Write(Opened(context), new byte[] { 1 }, IsTombstone: false, WriteId: 1, TimestampMs: 1);
        var read = Read(BytesOf(VersionSet.Of(write, dot)));
        Assert.Equal((context.With(dot), dot), (read.Clock, read.LoneDot));
    }

    [Theory]
    [InlineData("0301010000000000000001010201", "a sibling without its dot")]
    [InlineData("01010000000000000001810000" + "0100" + "0100000000000000010100", "a number that ends with a zero byte")]
    [InlineData("010100000000000000010100" + "0100" + "0100000000000000010201" + "00", "a sibling that the clock has not seen")]
    public void Damaged_bytes_are_refused(string hex, string what)
    {
        var refused = Assert.Throws<MalformedBytesException>(() => Read(Convert.FromHexString(hex)));
        Assert.False(string.IsNullOrEmpty(refused.Message), what);
    }

    // What replicas hold, and what clients have seen: their contexts may have gaps.
    private static (VersionSet[] Sets, List<CausalContext> Seen) History(Random random)
    {
        var replicas = new Replicas(3);
        var clients = new List<(CausalContext Context, ImmutableHashSet<int> Seen)> { (CausalContext.Empty, []) };
        for (var i = random.Next(12); i > 0; i--)
        {
            var to = random.Next(3);
            if (random.Next(3) == 0) replicas.Send(random.Next(3), to);
            else clients.Add(replicas.Put(to, random.Next(3) == 0 ? clients[random.Next(clients.Count)] : replicas.Read(random.Next(3))));
        }
        VersionSet[] sets = [replicas[0], replicas[1], replicas[2]];
        return (sets, [.. clients.Select(c => c.Context), .. sets.Select(s => s.Clock)]);
    }

    // As a coordinator gets it.
    private static CausalContext Opened(CausalContext context)
    {
        var tokens = new ContextToken("secret"u8);
        return tokens.Open(tokens.Seal(context, Key), Key);
    }

    private static byte[] BytesOf(VersionSet set)
    {
        var writer = new ByteWriter();
        VersionCodec.Write(writer, set);
        return writer.ToArray();
    }

    private static VersionSet Read(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        var set = VersionCodec.ReadVersionSet(ref reader);
        reader.End();
        return set;
    }
}
