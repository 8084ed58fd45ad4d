using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Versioning;

public sealed class CodecTests
{
    [Fact]
    public void Records_survive_a_round_trip_and_no_truncation_is_accepted() => Seeds.Run(300, random =>
    {
        var replicas = new Replicas(2);
        for (var i = 0; i < random.Next(6); i++) replicas.Put(random.Next(2), replicas.Read(random.Next(2)));
        replicas.Send(1, 0);
        var writer = new ByteWriter();
        VersionCodec.Write(writer, new Record(7, replicas[0]));
        var bytes = writer.ToArray();

        var reader = new ByteReader(bytes);
        var back = VersionCodec.ReadRecord(ref reader);
        reader.End();
        Assert.Equal(replicas[0], back.Versions);
        Assert.Equal(replicas[0].Siblings.Select(s => s.Value.ToArray()), back.Versions.Siblings.Select(s => s.Value.ToArray()));

        for (var length = 0; length < bytes.Length; length++) Assert.Throws<MalformedBytesException>(() => ReadAll(bytes[..length]));
    });

    [Fact]
    public void Arbitrary_bytes_are_read_or_refused_cleanly() => Seeds.Run(5000, random =>
    {
        var bytes = new byte[random.Next(60)];
        random.NextBytes(bytes);
        try
        {
            ReadAll(bytes);
        }
        catch (MalformedBytesException)
        {
        }
    });

    // As many as fit a frame: if each sibling were looked for among all writes, this would take minutes.
    [Fact]
    public void A_set_of_very_many_siblings_is_read_without_a_search_for_each()
    {
        const int Siblings = 400_000;
        // A search for each sibling makes 80 billion comparisons. The time also counts the tests that run beside this one.
        const double MaxCpuSeconds = 20;
        var writer = new ByteWriter();
        Dot[] dots = [.. Enumerable.Range(1, Siblings).Select(i => new Dot(new Tenure(new StoreId((ulong)i), i), 1 + (i % 2)))];
        VersionCodec.Write(writer, new VersionSet(CausalContext.Of(dots.Where(d => d.Count == 1), dots.Where(d => d.Count == 2).Select(d => new DotRun(d.Tenure, 2, 3))), [.. dots.Select(d => new Sibling(d, default, true, 0, 0))]));
        var start = Environment.CpuUsage.TotalTime;
        var reader = new ByteReader(writer.ToArray());
        Assert.Equal(Siblings, VersionCodec.ReadVersionSet(ref reader).Siblings.Length);
        Assert.InRange((Environment.CpuUsage.TotalTime - start).TotalSeconds, 0, MaxCpuSeconds);
    }

    [Fact]
    public void Digests_differ_when_sets_differ_and_do_not_depend_on_values()
    {
        var key = StorageKey.Of("k");
        var replicas = new Replicas(2);
        replicas.Put(0, replicas.Read(0));
        replicas.Send(0, 1);
        Assert.Equal(VersionCodec.Digest(key, replicas[0]), VersionCodec.Digest(key, replicas[1]));
        replicas.Put(1, replicas.Read(1));
        Assert.NotEqual(VersionCodec.Digest(key, replicas[0]), VersionCodec.Digest(key, replicas[1]));
        Assert.NotEqual(VersionCodec.Digest(key, replicas[0]), VersionCodec.Digest(StorageKey.Of("l"), replicas[0]));
        Assert.Equal(0UL, VersionCodec.Digest(key, VersionSet.Empty));
        var otherValues = new VersionSet(replicas[0].Clock, [.. replicas[0].Siblings.Select(s => s with { Value = "other"u8.ToArray() })]);
        Assert.Equal(VersionCodec.Digest(key, replicas[0]), VersionCodec.Digest(key, otherValues));
    }

    private static void ReadAll(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        VersionCodec.ReadRecord(ref reader);
        reader.End();
    }
}
