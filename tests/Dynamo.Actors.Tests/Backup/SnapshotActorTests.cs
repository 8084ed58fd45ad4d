using System.Security.Cryptography;
using Akka.Actor;
using Dynamo.Actors.Background;
using Dynamo.Actors.Backup;
using Dynamo.Core.Background;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Backup;

public sealed class SnapshotActorTests : Akka.TestKit.Xunit2.TestKit
{
    private readonly HeldEngine _engine = new(new MemoryEngine(new StoreId(0xABC)));
    private readonly BackgroundPace _pace = Given.Pace();
    private readonly IActorRef _snapshots;

    public SnapshotActorTests()
        : base(SkippingClock.Patient.WithFallback(Given.Remoting), NodePaths.SystemName) => _snapshots = Sys.ActorOf(
            SnapshotActor.Props(Given.N1, Given.Bucket(3, 2, 2), _engine, new(Given.N1, _engine, Log), new(), _pace, pageBytes: 1000));

    [Theory]
    [InlineData(1)]
    [InlineData(0.1)] // while the foreground is slow, it goes on slowly
    public void A_snapshot_is_announced_by_hash_and_read_as_it_was(double share)
    {
        _pace.Publish(new Pace(share, 0));
        Write(200, "before");
        Ask<SnapshotState>(new TakeSnapshot(7, 4));
        Write(300, "after");
        var state = Ready(7);
        Assert.Equal((new StoreId(0xABC), 0, 200), (state.Store, state.Unreadable, state.Parts.Sum(p => p.Records)));
        Assert.Equal([0, 1, 2, 3], state.Parts.Select(p => p.Partition));
        foreach (var part in state.Parts)
        {
            var pages = Pages(at => new SnapshotRecordsRequest(7, part.Partition, at));
            Assert.Equal(part.Hash, Convert.ToHexStringLower(SHA256.HashData(pages.SelectMany(p => p.Content.ToArray()).ToArray())));
            Assert.All(pages.SelectMany(p => p.Items()), item => Assert.Equal("before", Given.Text(item.Set)));
        }
    }

    [Fact]
    public void Each_backup_has_its_own_snapshot_and_the_one_that_was_read_longest_ago_gives_way()
    {
        Write(10, "first");
        Ask<SnapshotState>(new TakeSnapshot(7, 4));
        Write(20, "second");
        Ask<SnapshotState>(new TakeSnapshot(8, 4));
        Assert.Equal((20, 10), (Ready(8).Parts.Sum(p => p.Records), Ready(7).Parts.Sum(p => p.Records)));
        Ready(8);
        for (var id = 10ul; id < 17; id++) Ask<SnapshotState>(new TakeSnapshot(id, 4));
        Assert.Contains("8 other backups", Ask<AdminRefused>(new SnapshotQuery(7)).Reason);
        _snapshots.Tell(new DropSnapshot(7), TestActor);
        Ready(8);
        _snapshots.Tell(new DropSnapshot(8), TestActor);
        Assert.Contains("its backup has ended", Ask<AdminRefused>(new SnapshotRecordsRequest(8, 0, default)).Reason);
        Assert.Contains("power of two", Ask<AdminRefused>(new TakeSnapshot(9, 5)).Reason);
    }

    [Fact]
    public void Hints_are_read_as_they_are_now()
    {
        Write(20, "for n2", Given.N2);
        Write(20, "own");
        var items = Pages(at => new HintRecordsRequest(Given.N2, at)).SelectMany(p => p.Items()).ToList();
        Assert.Equal(20, items.Count);
        Assert.All(items, item => Assert.Equal("for n2", Given.Text(item.Set)));
    }

    [Fact]
    public void Damaged_hints_count_in_the_backup_that_met_them()
    {
        Write(1, "for n2", Given.N2);
        _engine.Damage(StorageKey.Of("key-0"));
        Pages(at => new HintRecordsRequest(Given.N2, at));
        Assert.Equal(1, Ask<SnapshotState>(new TakeSnapshot(7, 4)).Unreadable);
        Assert.True(Ask<SnapshotCoverage>(new CoverageQuery(7)).Coverage.HasDamagedHints);
    }

    [Fact]
    public void Another_backups_scan_of_the_hints_hides_no_damage()
    {
        Write(600, "for n2", Given.N2);
        _engine.Damage(_engine.ScanHints(Given.N2, null, 600)[^1].Key);
        Pages(at => new HintRecordsRequest(Given.N2, at));
        Ask<RecordsPage>(new HintRecordsRequest(Given.N2, default));
        Assert.Equal(1, Ask<SnapshotState>(new TakeSnapshot(7, 4)).Unreadable);
    }

    private SnapshotState Ready(ulong id)
    {
        SnapshotState? state = null;
        AwaitCondition(() => (state = Ask<SnapshotState>(new SnapshotQuery(id))).Progress >= 1, Given.Long, Given.Often);
        return state!;
    }

    private List<BackupPage> Pages(Func<BackupPlace, IWireMessage> request)
    {
        var pages = new List<BackupPage>();
        for (BackupPlace? at = default(BackupPlace); at is { } place; at = pages[^1].Next) pages.Add(Ask<RecordsPage>(request(place)).Page);
        return pages;
    }

    private T Ask<T>(IWireMessage message)
    {
        _snapshots.Tell(message, TestActor);
        return ExpectMsg<T>(Given.Long);
    }

    private void Write(int keys, string value, NodeId? hintFor = null) => _engine.WriteAsync(
    [
        .. Enumerable.Range(0, keys).Select(i => new RecordKey(StorageKey.Of($"key-{i}"), hintFor))
            .SelectMany(key => new Mutation[] { new DropIf(key, _engine.Read(key).Versions), new MergeIn(key, Given.Value(value, 1), ConflictMode.Siblings) }),
    ]);
}
