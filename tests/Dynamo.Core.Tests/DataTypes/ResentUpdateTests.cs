using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Stored = Dynamo.Core.Versioning.Record;

namespace Dynamo.Core.Tests.DataTypes;

/// <summary>An update reaches two coordinators. Node 1 stalls with the first copy, and node 2 acknowledges the second.</summary>
public sealed class ResentUpdateTests
{
    private static readonly RecordKey Key = new(StorageKey.Of("k"));
    private static readonly Field Count = new("f", DataKind.Counter);

    public static IEnumerable<object[]> Kinds => Enum.GetValues<DataKind>().Select(kind => new object[] { kind });

    [Theory]
    [MemberData(nameof(Kinds))]
    internal void A_hidden_copy_does_not_undo_a_delete_in_any_order_of_merges(DataKind kind)
    {
        var before = Apply(VersionSet.Empty, 1, 10, Add(kind));
        var hidden = Apply(Apply(before, 1, 11, Add(kind)), 1, 12, Add(kind));
        var acknowledged = Apply(Apply(before, 2, 12, Add(kind)), 2, 11, Add(kind));
        VersionSet[] sets = [hidden, acknowledged, Delete(VersionSet.Empty, acknowledged.Clock)];

        foreach (var order in new[] { "012", "021", "102", "120", "201", "210" })
            Assert.True(order.Select(i => sets[i - '0']).Aggregate(Merge).IsDeleted, order);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    internal void A_copy_that_arrives_after_the_delete_is_not_applied(DataKind kind)
    {
        var acknowledged = Apply(VersionSet.Empty, 2, 11, Add(kind));

        Assert.True(Apply(Delete(acknowledged, acknowledged.Clock), 1, 11, Add(kind)).IsDeleted);
    }

    [Theory]
    [InlineData(DataKind.Set)]
    [InlineData(DataKind.Flag)]
    [InlineData(DataKind.Register)]
    [InlineData(DataKind.Map)]
    internal void A_hidden_copy_does_not_undo_a_later_update(DataKind kind)
    {
        var before = Apply(VersionSet.Empty, 1, 10, Add(kind));
        var hidden = Apply(before, 1, 11, Add(kind), nowMs: 9000);
        var undone = Apply(Apply(before, 2, 11, Add(kind)), 2, 12, Undo(kind));

        Assert.Equal((ViewOf(undone), ViewOf(undone)), (ViewOf(Merge(hidden, undone)), ViewOf(Merge(undone, hidden))));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    internal void Copies_that_were_applied_in_opposite_orders_do_not_cancel_out(DataKind kind)
    {
        var one = Apply(Apply(VersionSet.Empty, 1, 11, Add(kind)), 1, 12, Add(kind));
        var other = Apply(Apply(VersionSet.Empty, 2, 12, Add(kind)), 2, 11, Add(kind));

        Assert.Equal(ViewOf(one), ViewOf(Merge(one, other)));
    }

    [Fact]
    public void An_update_that_the_delete_has_not_seen_survives_beneath_a_hidden_copy()
    {
        var hidden = Apply(Apply(VersionSet.Empty, 1, 10, new DataOperation.Add(1)), 1, 11, new DataOperation.Add(5));
        var acknowledged = Apply(VersionSet.Empty, 2, 11, new DataOperation.Add(5));

        Assert.False(Merge(hidden, Delete(acknowledged, acknowledged.Clock)).IsDeleted);
    }

    [Theory]
    [InlineData(DataKind.Counter)]
    [InlineData(DataKind.Set)]
    [InlineData(DataKind.Map)]
    internal void A_hidden_copy_above_an_unseen_update_stays_deleted(DataKind kind)
    {
        var unseen = Apply(VersionSet.Empty, 1, 10, AddAnother(kind));
        var (hidden, acknowledged) = (Apply(unseen, 1, 11, Add(kind)), Apply(VersionSet.Empty, 2, 11, Add(kind)));
        var merged = Merge(hidden, Delete(acknowledged, acknowledged.Clock));

        Assert.Equal(ViewOf(unseen), ViewOf(merged));
        foreach (var node in new ulong[] { 1, 2, 4 })
        {
            var updated = Merge(Apply(merged, node, 12, AddAnother(kind)), hidden);
            Assert.Equal(ViewOf(Apply(unseen, node, 12, AddAnother(kind))), ViewOf(updated));
        }
    }

    [Theory]
    [InlineData(DataKind.Register)]
    [InlineData(DataKind.Flag)]
    internal void A_hidden_copy_that_replaced_an_unseen_update_stays_deleted(DataKind kind)
    {
        var hidden = Apply(Apply(VersionSet.Empty, 1, 10, Undo(kind)), 1, 11, Add(kind));
        var acknowledged = Apply(VersionSet.Empty, 2, 11, Add(kind));

        var merged = Merge(hidden, Delete(acknowledged, acknowledged.Clock));

        Assert.Equal(DataValue.Empty(kind).View, TypedSiblings.Of(merged, 0).Values.Single().View);
    }

    [Fact]
    public void A_counter_that_lost_a_deleted_copy_merges_alike_in_both_orders()
    {
        var hidden = Apply(Apply(VersionSet.Empty, 1, 10, new DataOperation.Add(1)), 1, 11, new DataOperation.Add(5));
        var acknowledged = Apply(VersionSet.Empty, 2, 11, new DataOperation.Add(5));
        var whole = TypedSiblings.Of(hidden, 0).Values.Single();
        var reduced = TypedSiblings.Of(Merge(hidden, Delete(acknowledged, acknowledged.Clock)), 0).Values.Single();

        Assert.All([whole.Merge(reduced), reduced.Merge(whole)], both => Assert.Equal(new DataView.Counter(1), both.View));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    internal void A_context_carries_unsettled_updates_to_a_store_that_never_held_them(DataKind kind)
    {
        var (hidden, acknowledged) = (Apply(VersionSet.Empty, 1, 11, Add(kind)), Apply(VersionSet.Empty, 2, 11, Add(kind)));
        var tokens = new ContextToken("secret"u8);
        var token = tokens.Seal(acknowledged.Clock, Key.Key, UnsettledUpdates.Of(acknowledged, _ => false));
        var delete = new Write(tokens.Open(token, Key.Key, out var seen), default, true, 99, 1) { SeenUpdates = seen };

        Assert.Equal(acknowledged.Clock, ContextToken.Peek(token));
        Assert.Equal(acknowledged.Updates.Entries.AsEnumerable(), seen);
        Assert.True(Merge(hidden, Mint(VersionSet.Empty, 3, delete, null)).IsDeleted);
    }

    [Fact]
    public void The_log_keeps_a_bounded_number_of_updates()
    {
        var set = Enumerable.Range(1, 100).Aggregate(VersionSet.Empty, (held, id) => Apply(held, 1, id, Add(DataKind.Flag)));

        Assert.Equal(Enumerable.Range(69, 32), Enumerable.Range(1, 100).Where(id => set.Updates.DotOf((ulong)id) is not null));
    }

    private static DataOperation Add(DataKind kind) => kind switch
    {
        DataKind.Counter => new DataOperation.Add(5),
        DataKind.Set => new DataOperation.Change([ByteString.Of("a")], []),
        DataKind.Register => new DataOperation.Assign("a"u8.ToArray()),
        DataKind.Flag => new DataOperation.Switch(true),
        _ => new DataOperation.Fields([new(Count, Add(DataKind.Counter))], []),
    };

    private static DataOperation AddAnother(DataKind kind) => kind switch
    {
        DataKind.Counter => new DataOperation.Add(1),
        DataKind.Set => new DataOperation.Change([ByteString.Of("b")], []),
        _ => new DataOperation.Fields([new(new Field("g", DataKind.Counter), new DataOperation.Add(1))], []),
    };

    private static DataOperation Undo(DataKind kind) => kind switch
    {
        DataKind.Set => new DataOperation.Change([], [ByteString.Of("a")]),
        DataKind.Register => new DataOperation.Assign("b"u8.ToArray()),
        DataKind.Flag => new DataOperation.Switch(false),
        _ => new DataOperation.Fields([], [Count]),
    };

    private static VersionSet Apply(VersionSet held, ulong node, int id, DataOperation operation, long nowMs = 1) => Mint(
        held, node, new Write(CausalContext.Empty, default, false, (ulong)id, nowMs),
        new MintTerms(nowMs, PutCondition.None, operation, 1 << 20, IsAgain: node == 2));

    private static VersionSet Delete(VersionSet held, CausalContext seen) => Mint(held, 3, new Write(seen, default, true, 99, 1), null);

    private static VersionSet Mint(VersionSet held, ulong node, Write write, MintTerms? terms) => Sent(
        new Mint(Key, write, ConflictMode.Siblings, Terms: terms).Apply(new Stored(1, held), new(new StoreId(node), () => 1)).Versions);

    private static VersionSet Merge(VersionSet one, VersionSet other) => Sent(one.Merge(other));

    private static VersionSet Sent(VersionSet set)
    {
        var to = new ByteWriter();
        VersionCodec.Write(to, set);
        var from = new ByteReader(to.ToArray());
        return VersionCodec.ReadVersionSet(ref from);
    }

    private static string ViewOf(VersionSet set)
    {
        var to = new ByteWriter();
        DataCodec.Write(to, TypedSiblings.Of(set, 0).Values.Single().View);
        return Convert.ToHexString(to.Written);
    }
}
