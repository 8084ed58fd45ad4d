using Dynamo.Core.Buckets;
using Dynamo.Core.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.DataTypes;

public sealed class DataRemovalTests
{
    private static readonly MintTerms Increment = new(NowMs: 1, PutCondition.None, new DataOperation.Add(1), 1000);
    private static readonly MintTerms Removal = Increment with { Operation = null, RemovesData = true };
    private ulong _writes;

    [Fact]
    public void It_removes_the_updates_since_its_read_which_a_plain_delete_leaves()
    {
        var read = Update(Record.None);
        var updated = Update(Update(read));
        Assert.True(Delete(updated, read, Removal).Versions.IsDeleted);
        Assert.False(Delete(updated, read, terms: null).Versions.IsDeleted);
    }

    [Fact]
    public void It_leaves_a_concurrent_plain_value()
    {
        var read = Update(Record.None);
        var both = Apply(Update(read), CausalContext.Empty, isDelete: false, terms: null);
        var left = Delete(both, read, Removal).Versions.Siblings;
        Assert.False(Assert.Single(left, sibling => !sibling.IsTombstone).IsTyped);
    }

    [Fact]
    public void A_late_copy_leaves_the_value_that_was_created_after_it()
    {
        var read = Update(Record.None);
        var created = Update(Delete(Update(read), read, Removal));
        Assert.False(Delete(created, read, Removal).Versions.IsDeleted);
    }

    private Record Update(Record held) => Apply(held, CausalContext.Empty, isDelete: false, Increment);

    private Record Delete(Record held, Record read, MintTerms? terms) => Apply(held, read.Versions.Clock, isDelete: true, terms);

    private Record Apply(Record held, CausalContext context, bool isDelete, MintTerms? terms)
    {
        var write = new Write(context, default, isDelete, ++_writes, TimestampMs: 1);
        var mint = new Mint(new RecordKey(StorageKey.Of("key")), write, ConflictMode.Siblings, Terms: terms);
        return mint.Apply(held, new MintingStore(new StoreId(1), () => 1)).After;
    }
}
