using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Stored = Dynamo.Core.Versioning.Record;

namespace Dynamo.Core.Tests.DataTypes;

/// <summary>A store takes a new id at each crash. Its ids share one window of remembered updates.</summary>
[Trait("Level", "Gate")]
public sealed class CrashedTenureTests
{
    private const int Window = UpdateLog.MaxFirst;
    private static readonly RecordKey Key = new(StorageKey.Of("k"));
    private static readonly Field Count = new("f", DataKind.Counter);
    private static readonly DataOperation One = new DataOperation.Add(1);
    private static readonly DataOperation OneInMap = new DataOperation.Fields([new(Count, One)], []);
    private readonly Node _a = new(100), _b = new(200);
    private ulong _writeId;

    [Theory]
    [InlineData(false, Window + 1)]
    [InlineData(true, Window + 1)]
    [InlineData(false, 5)]
    public void A_crash_adds_under_50_bytes_to_a_busy_counter(bool isInMap, int updatesPerCrash)
    {
        var before = 0;
        for (var crashes = 0; crashes <= 40; crashes++, _a.Crash())
        {
            Update(_a, updatesPerCrash, isInMap ? OneInMap : One);
            _b.Take(_a);
            if (crashes == 10) before = Encoded(_b.Set).Length;
        }

        Assert.Equal((41 * updatesPerCrash, 41 * updatesPerCrash), (Total(_a.Set), Total(_b.Set)));
        Assert.InRange((Encoded(_b.Set).Length - before) / 30, 1, 49);
    }

    [Fact]
    public void An_update_is_remembered_until_its_own_node_has_filled_the_window()
    {
        Update(_a, 1);
        _b.Take(_a);
        Update(_b, 3 * Window);
        _a.Crash();
        _a.Take(_b);
        Update(_a, Window - 1);
        _b.Take(_a);

        _b.Apply(1, One, isAgain: true);

        Assert.Equal(4 * Window, Total(_b.Set));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2 * Window)]
    public void An_update_that_has_spread_before_its_commit_was_lost_counts_once_when_resent(int updatesSince)
    {
        const ulong Lost = 1000;
        Update(_a, 3);
        var committed = _a.Set;
        _a.Apply(Lost, One);
        _b.Take(_a);
        _a.Set = committed;
        _a.Crash();

        _a.Apply(Lost, One, isAgain: true);
        Update(_a, updatesSince);
        _a.Take(_b);
        Update(_a, 1);
        _b.Take(_a);

        Assert.Equal((5 + updatesSince, 5 + updatesSince), (Total(_a.Set), Total(_b.Set)));
    }

    [Fact]
    public void A_resent_update_keeps_its_longer_window()
    {
        _b.Apply(1000, One);
        _a.Apply(1000, One, isAgain: true);
        Update(_a, 5);
        _a.Crash();
        Update(_a, 2 * Window);

        Assert.NotNull(_a.Set.Updates.DotOf(1000));
        Assert.Equal(6 + (2 * Window), Total(_a.Set.Merge(_b.Set)));
    }

    [Fact]
    public void A_sealed_part_is_removed_with_its_field_and_gives_way_to_a_lost_tail()
    {
        Update(_a, 5, OneInMap);
        var synced = _a.Set;
        _b.Take(_a);
        _b.Apply(++_writeId, new DataOperation.Fields([], [Count]));
        Update(_a, 2, OneInMap);
        var tail = _a.Set;
        _a.Set = synced;
        _a.Crash();
        Update(_a, 2 * Window, OneInMap);

        Assert.Equal((2 * Window, 7 + (2 * Window)), (Total(_a.Set.Merge(_b.Set)), Total(_a.Set.Merge(tail))));
    }

    [Fact]
    public void A_late_copy_above_a_sealed_part_does_not_undo_a_delete()
    {
        Update(_a, 5);
        _a.Crash();
        Update(_a, 2 * Window);
        _b.Take(_a);
        _a.Apply(1000, One);
        _b.Apply(1000, One, isAgain: true);

        var deleted = _b.Set.Put(new Write(_b.Set.Clock, default, true, 1001, 1), new Dot(new Tenure(new StoreId(300), 1), 1));

        Assert.True(deleted.Merge(_a.Set).IsDeleted);
    }

    // Release 0.6.0 subtracts what one of two parts with the same dot lacks, and keeps a part whose dot it has not seen.
    [Fact]
    public void A_sealed_part_has_a_new_dot_that_its_value_has_seen()
    {
        Update(_a, 5);
        var original = _a.Set.LoneDot!.Value;
        _a.Crash();
        Update(_a, 2 * Window);

        var value = new ByteReader(_a.Set.Siblings.Single().Value[2..]);
        var seen = VersionCodec.ReadContext(ref value);
        Assert.Equal(2, value.Count());
        Assert.Equal(_a.Set.LoneDot, VersionCodec.ReadDot(ref value));
        Assert.True(seen.Covers(original) && seen.Covers(SealedTenures.AliasOf(original)));
    }

    [Fact]
    public void Random_crashes_resends_and_merges_count_each_update_once_and_converge()
    {
        for (var seed = 0; seed < 30; seed++)
        {
            var (random, updates) = (new Random(seed), 0);
            Node[] nodes = [new(100), new(200), new(300)];
            for (var step = 0; step < 40; step++)
            {
                var (node, other) = (nodes[random.Next(3)], nodes[random.Next(3)]);
                var count = random.Next(1, Window);
                Update(node, count, seed % 2 == 0 ? One : OneInMap);
                updates += count;
                if (random.Next(3) == 0) node.Crash();
                if (other == node || random.Next(2) == 0) continue;
                other.Apply(_writeId, seed % 2 == 0 ? One : OneInMap, isAgain: true);
                other.Take(node);
                node.Take(other);
            }
            var (a, b, c) = (nodes[0].Set, nodes[1].Set, nodes[2].Set);
            Assert.Equal(Encoded(a.Merge(b).Merge(c)), Encoded(c.Merge(a).Merge(b.Merge(c))));
            Assert.Equal(updates, Total(a.Merge(b).Merge(c)));
        }
    }

    private static byte[] Encoded(VersionSet set)
    {
        var to = new ByteWriter();
        VersionCodec.Write(to, set);
        return to.ToArray();
    }

    private static long Total(VersionSet set) => TypedSiblings.Of(set, 0).Values.Single().View switch
    {
        DataView.Map(var fields) => ((DataView.Counter)fields.Single(field => field.Key == Count).Value).Value,
        var view => ((DataView.Counter)view).Value,
    };

    private void Update(Node node, int times, DataOperation? operation = null)
    {
        for (var i = 0; i < times; i++) node.Apply(++_writeId, operation ?? One);
    }

    private sealed class Node(ulong firstId)
    {
        private ImmutableArray<StoreId> _formerIds = [];

        public VersionSet Set { get; set; } = VersionSet.Empty;

        private StoreId Id => new(firstId + (ulong)_formerIds.Length);

        public void Crash() => _formerIds = _formerIds.Insert(0, Id);

        public void Take(Node other)
        {
            var sent = new ByteReader(Encoded(other.Set));
            Set = Set.Merge(VersionCodec.ReadVersionSet(ref sent));
        }

        public void Apply(ulong writeId, DataOperation operation, bool isAgain = false) => Set = new Mint(
                Key, new Write(CausalContext.Empty, default, false, writeId, 1), ConflictMode.Siblings,
                Terms: new MintTerms(1, PutCondition.None, operation, 1 << 20, isAgain))
            .Apply(new Stored(1, Set), new MintingStore(Id, () => 1) { FormerIds = _formerIds }).Versions;
    }
}
