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
    internal void The_room_follows_the_free_space(DiskRoom before, long free, DiskRoom after) =>
        Assert.Equal(after, before.Next(free, reserveBytes: 100, storeBytes: 1000));

    [Theory]
    [InlineData(0, DiskRoom.Enough)]
    [InlineData(1000, DiskRoom.Exhausted)]
    internal void A_file_system_without_free_space_is_full_only_if_it_has_a_size(long totalBytes, DiskRoom room) =>
        Assert.Equal(room, DiskRoom.Enough.Next(DiskRoomRules.SpaceOf(totalBytes, 0).FreeBytes, 100, 1000));

    [Fact]
    public void A_change_of_free_space_within_the_tolerance_hides_no_step_beyond_the_warning()
    {
        for (var free = 7000L; free < 100_000; free += 100)
        {
            var lowest = free - DiskRoomRules.Tolerance(free, reserveBytes: 6400, storeBytes: 10_000);
            Assert.True(DiskRoom.Enough.Next(lowest, 6400, 10_000) < DiskRoom.Full, $"{free}");
        }
    }

    [Theory]
    [InlineData(DiskRoom.Low, 1, "put hint repair delete drop")]
    [InlineData(DiskRoom.Full, 1, "repair delete drop")]
    [InlineData(DiskRoom.DeletesOnly, 1, "delete drop")]
    [InlineData(DiskRoom.Exhausted, 1000, "delete drop")]
    [InlineData(DiskRoom.Exhausted, 1, "drop")]
    internal void Writes_that_free_space_are_the_last_to_be_refused(DiskRoom room, int valueBytes, string admitted)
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
