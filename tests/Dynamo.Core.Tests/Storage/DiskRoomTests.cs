using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Core.Tests.Storage;

public sealed class DiskRoomTests
{
    [Theory]
    [InlineData(DiskRoom.Enough, 400, DiskRoom.Enough)]
    [InlineData(DiskRoom.Enough, 340, DiskRoom.Low)]
    [InlineData(DiskRoom.Low, 105, DiskRoom.Low)]
    [InlineData(DiskRoom.Low, 99, DiskRoom.Full)]
    [InlineData(DiskRoom.Full, 105, DiskRoom.Full)]
    [InlineData(DiskRoom.Full, 115, DiskRoom.Low)]
    [InlineData(DiskRoom.Full, 70, DiskRoom.DeletesOnly)]
    [InlineData(DiskRoom.Enough, 30, DiskRoom.Exhausted)]
    public void The_room_follows_the_free_space(DiskRoom before, long free, DiskRoom after) =>
        Assert.Equal(after, before.Next(free, reserveBytes: 100, storeBytes: 1000));

    [Theory]
    [InlineData(DiskRoom.Low, 1, "put hint repair delete drop")]
    [InlineData(DiskRoom.Full, 1, "repair delete drop")]
    [InlineData(DiskRoom.DeletesOnly, 1, "delete drop")]
    [InlineData(DiskRoom.Exhausted, 1000, "delete drop")]
    [InlineData(DiskRoom.Exhausted, 1, "drop")]
    public void Writes_that_free_space_are_the_last_to_be_refused(DiskRoom room, int valueBytes, string admitted)
    {
        var (key, held) = (new RecordKey(StorageKey.Of("a")), Given.Value(new string('x', valueBytes), 1));
        (string Name, Mutation Mutation)[] writes =
        [
            ("put", new Mint(key, Given.Write("y", held.Clock), ConflictMode.Siblings)),
            ("hint", new MergeIn(key with { HintFor = Given.N2 }, Given.Value("y", 2), ConflictMode.Siblings)),
            ("repair", new MergeIn(key, Given.Value("y", 2), ConflictMode.Siblings)),
            ("delete", new Mint(key, Given.Delete(held.Clock), ConflictMode.Siblings)),
            ("drop", new DropIf(key, held)),
        ];
        var store = new MintingStore(new StoreId(3), () => 1);
        var taken = writes.Where(w => room.Admits(w.Mutation, held, w.Mutation.Apply(new(0, held), store).Versions));
        Assert.Equal(admitted, string.Join(' ', taken.Select(w => w.Name)));
    }
}
