using System.Runtime.InteropServices;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

[Collection(nameof(Alone))]
public sealed class MemoryEngineTests() : EngineContract(new MemoryEngine(TheStore))
{
    [Fact]
    public void It_never_claims_to_have_synced()
    {
        Assert.Equal("memory", Engine.Name);
        Assert.False(Engine.IsSynced);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Records_of_all_sizes_come_and_go_and_a_snapshot_keeps_them(int seed)
    {
        var random = new Random(seed);
        var (now, atSnapshot) = (new SortedDictionary<string, string>(StringComparer.Ordinal), new SortedDictionary<string, string>(StringComparer.Ordinal));
        IStoreSnapshot? snapshot = null;
        for (var step = 0; step < 6000; step++)
        {
            var key = $"key-{random.Next(300)}";
            // From a few bytes to more than fits in a block.
            var size = (int)Math.Pow(2, random.NextDouble() * 16.5);
            if (random.Next(3) > 0) await ReplaceAsync(key, now[key] = $"{step}:{new string('x', size)}");
            else if (now.Remove(key)) await DropAsync(key);
            if (step % 1000 == 500) (snapshot, atSnapshot) = (Engine.TakeSnapshot(), new(now, StringComparer.Ordinal));
            if (step % 500 != 0) continue;
            Assert.Equal(now, Content(Engine.Scan));
            if (snapshot is not null) Assert.Equal(atSnapshot, Content(snapshot.Scan));
        }
    }

    [Fact]
    public async Task Each_of_many_keys_is_found_while_others_come_and_go()
    {
        var random = new Random(1);
        var there = new bool[20_000];
        var keys = there.Select((_, i) => new RecordKey(StorageKey.Of($"key-{i}"))).ToArray();
        var value = Given.Value("x", 1);
        // Full, half empty, nearly empty, full again.
        foreach (var share in new[] { 1.0, 0.5, 0.02, 1.0 })
        {
            var changes = new List<Mutation>();
            for (var i = 0; i < keys.Length; i++)
            {
                var isWanted = random.NextDouble() < share;
                if (isWanted != there[i]) changes.Add(isWanted ? new MergeIn(keys[i], value, ConflictMode.Siblings) : new DropIf(keys[i], value));
                there[i] = isWanted;
            }
            random.Shuffle(CollectionsMarshal.AsSpan(changes));
            await Engine.WriteAsync([.. changes]);
            Assert.All(keys.Zip(there), key => Assert.Equal(key.Second, !Engine.Read(key.First).Versions.IsEmpty));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Packed_merges_do_what_their_mutations_do(int seed)
    {
        var random = new Random(seed);
        using var unpacked = new MemoryEngine(TheStore);
        var (heard, expected) = (new List<Committed>(), new List<Committed>());
        Engine.Watch(heard.Add);
        unpacked.Watch(expected.Add);
        // Two keys for each token.
        var sent = Enumerable.Range(0, 40).ToDictionary(i => Colliding($"key-{i}", (ulong)i / 2), _ => new List<VersionSet>());
        var keys = sent.Keys.ToArray();
        var counts = new Dictionary<(StorageKey, ulong), long>();
        (IStoreSnapshot Taken, string Content)? snapshot = null;
        for (var step = 0; step < 150; step++)
        {
            var merges = Enumerable.Range(0, random.Next(1, 150)).Select(_ => Next(keys[random.Next(keys.Length)])).ToArray();
            using var packed = Packed(merges);
            Assert.True(Engine.TryMerge(packed));
            await unpacked.WriteAsync([.. merges]);

            Assert.Equal(Shown.Of(expected[^1]), Shown.Of(heard[^1]));
            Assert.Equal(unpacked.Figures, Engine.Figures);
            Assert.All(keys.Select(key => new RecordKey(key)), key => Assert.Equal((unpacked.Read(key), unpacked.Digest(key)), (Engine.Read(key), Engine.Digest(key))));
            if (snapshot is var (taken, content)) Assert.Equal(content, string.Join('\n', Content(taken.Scan)));
            snapshot = step % 20 == 0 ? (Engine.TakeSnapshot(), string.Join('\n', Content(Engine.Scan))) : null;
        }

        // Most writes have seen all. Some are late or repeated, and some have not seen the last write of another store.
        MergeIn Next(StorageKey key)
        {
            var before = sent[key];
            if (before.Count > 0 && random.Next(8) == 0) return new MergeIn(new RecordKey(key), before[random.Next(before.Count)], ConflictMode.Siblings);
            var store = (ulong)random.Next(1, 4);
            counts[(key, store)] = counts.GetValueOrDefault((key, store)) + 1;
            var seen = new ulong[] { 1, 2, 3 }.Select(s => Given.Dot(s, 1, counts.GetValueOrDefault((key, s)) - (s == store || random.Next(8) == 0 ? 1 : 0)));
            // A few values outgrow their place, or any block.
            var value = $"{before.Count}:{new string('x', random.Next(20) > 0 ? 100 : (int)Math.Pow(2, random.NextDouble() * 15.9))}";
            before.Add(VersionSet.Of(Given.Write(value, CausalContext.Of(seen, [])), Given.Dot(store, 1, counts[(key, store)])));
            return new MergeIn(new RecordKey(key), before[^1], ConflictMode.Siblings);
        }
    }

    [Fact]
    public async Task Room_is_given_back()
    {
        // 400 MB pass through the store, which holds 2 MB at most.
        var value = new string('x', 20_000);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        for (var round = 0; round < 200; round++)
        {
            for (var key = 0; key < 100; key++) await ReplaceAsync($"key-{key}", value);
            for (var key = 0; key < 100; key++) await DropAsync($"key-{key}");
        }
        var taken = GC.GetTotalMemory(forceFullCollection: true) - before;
        Assert.True(taken < 50_000_000, $"{taken} bytes");
        Assert.Equal(default, Engine.Figures);
    }

    private static SortedDictionary<string, string> Content(Func<Token, Token, StorageKey?, int, IReadOnlyList<StoredRecord>> scan)
    {
        var met = new SortedDictionary<string, string>(StringComparer.Ordinal);
        StorageKey? after = null;
        while (scan(new Token(0), new Token(ulong.MaxValue), after, 50) is { Count: > 0 } page)
        {
            foreach (var (key, record) in page) met.Add(key.ToString(), Given.Text(record.Versions));
            after = page[^1].Key;
        }
        return met;
    }

    private static PackedMerges Packed(MergeIn[] merges)
    {
        var sets = new ByteWriter();
        foreach (var merge in merges) VersionCodec.Write(sets, merge.Set);
        var packed = new PackedMerges(merges.Length, sets.Length + merges.Sum(m => m.Key.Key.Encoded.Length));
        var from = ByteReader.OfLent(sets.Written);
        foreach (var merge in merges) Assert.True(packed.TryAdd(merge.Key.Key.Token, merge.Key.Key.Encoded, ref from));
        return packed;
    }

    private Task ReplaceAsync(string key, string value)
    {
        var place = new RecordKey(StorageKey.Of(key));
        return Engine.WriteAsync([new Mint(place, Given.Write(value, Engine.Read(place).Versions.Clock), ConflictMode.Siblings)]);
    }

    private Task DropAsync(string key)
    {
        var place = new RecordKey(StorageKey.Of(key));
        return Engine.WriteAsync([new DropIf(place, Engine.Read(place).Versions)]);
    }
}
