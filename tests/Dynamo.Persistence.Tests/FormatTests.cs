using Dynamo.Client;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Tests;

/// <summary>Released bytes. Never change them: add those of a new format.</summary>
public sealed class FormatTests
{
    private const string HeadBytes = "01 09 0800000000000000 07 060501 04 03 02 20";
    private const string BatchBytes = "01 02 04 05 03 0177 01 05 0600000000000000 0161 07000000 016D 01FF 01 0174";
    private const string RootBytes = "01 0900000000000000 02 FF";
    private const string NoteBytes = "01 03 02 01";
    private const string PurgeBytes = "01 04 05 06";
    private const string PointerBytes = "01 02 04 04 03 09 01 0161 02 03 05 04 0600000000000000 01 0174";
    private const string ProgressBytes = "01 09 04 03";
    private const string HeartbeatBytes = "01 09 08 07 06 05 04 0300000000000000 0163";

    [Fact]
    public void Values_keep_their_bytes()
    {
        var head = new Head { Promised = 9, Proposer = 8, Accepted = 7, Claim = new(6, 5, 1) };
        head = head with { DeletedTo = 4, PurgedTo = 3, LastSegment = 2, MaxSpan = 32 };
        var events = new EventList("w", [new(5, 6, "a", new(7, "m", [255]), ["t"])]);
        Assert.Equal(Bytes(HeadBytes), head.Encode());
        Assert.Equal(Bytes(BatchBytes), new Batch(2, 4, 5, 3, events.Encode()).Encode());
        Assert.Equal(Bytes(RootBytes), new SnapshotRoot(9, 2, new byte[] { 255 }).Encode());
        Assert.Equal(Bytes(NoteBytes), new DeletionNote(3, 2, 1).Encode());
        Assert.Equal(Bytes(PurgeBytes), new PurgeTask(4, new(5, 6)).Encode());
        var pointers = new PointerList(9, [new("a", 2, 3, 5, 4, 6, ["t"])]);
        Assert.Equal(Bytes(PointerBytes), new Batch(2, 4, 4, 3, pointers.Encode()).Encode());
        Assert.Equal(Bytes(ProgressBytes), new Progress(4, 3).Encode(generation: 9));
        var heartbeat = new SequencerHeartbeat { Generation = 9, Epoch = 8, Beat = 7, Covered = 6, LagMs = 5, Position = 4 };
        Assert.Equal(Bytes(HeartbeatBytes), (heartbeat with { Origin = 3, Cursor = "c" }).Encode());
    }

    [Fact]
    public void Keys_keep_their_text()
    {
        var layout = new Layout("b");
        Assert.Equal(new("format", "b"), layout.Marker);
        Assert.Equal(new("id a 1", "b"), layout.Id("a 1"));
        Assert.Equal(Item("events 0 a 1", "head"), layout.HeadOf("a 1"));
        Assert.Equal(Item("events 1 a", "0000000000000100000 7"), layout.KeyOf("a", new(7, 100_000, 100_001, 0, default)));
        const string name = "0000000000000000005 0000000000000000006";
        Assert.Equal(Item("snapshots a", name), layout.Snapshot("a", new(5, 6)));
        Assert.Equal(Item("parts a", $"{name} 00000000000000ff 1"), layout.Part("a", new(5, 6), 255, 1));
        Assert.Equal(Item("snapshots a", $"retired {name}"), layout.Retired("a", new(5, 6)));
        Assert.Equal(Item("events 0 a", "note"), layout.NoteOf("a"));
        Assert.Equal(Item("purges", "0000000000000000005 a 1"), layout.Purge(5, "a 1"));
        Assert.Equal(new("sequencer", "b"), layout.Heartbeat);
        Assert.Equal(new("progress a", "b"), layout.ProgressOf("a"));
        Assert.Equal(Item("order 0 a", "head"), (layout with { LogPrefix = Layout.OrderPrefix }).HeadOf("a"));

        static DynamoKey Item(string key, string sort) => new(key, "b") { Sort = sort };
    }

    [Theory]
    [InlineData(HeadBytes)]
    [InlineData(BatchBytes)]
    [InlineData(RootBytes)]
    [InlineData(NoteBytes)]
    [InlineData(PurgeBytes)]
    [InlineData(PointerBytes)]
    [InlineData(ProgressBytes)]
    [InlineData(HeartbeatBytes)]
    public void A_value_round_trips_and_damage_or_a_later_format_names_the_key(string hex)
    {
        var (bytes, random) = (Bytes(hex), new Random(1));
        Assert.Equal(bytes, Recode(bytes));
        Assert.Matches("the-key.*format 2", Assert.Throws<InvalidDataException>(() => Recode([2, .. bytes[1..]])).Message);
        for (var i = 0; i < 1000; i++)
        {
            var damaged = bytes[..^(random.Next(2) * random.Next(bytes.Length))];
            damaged[random.Next(damaged.Length)] = (byte)random.Next();
            if (Record.Exception(() => Recode(damaged)) is { } error) Assert.IsType<InvalidDataException>(error);
        }

        byte[] Recode(byte[] stored) => StoredValue.Decode("the-key", stored, value => hex switch
        {
            HeadBytes => Head.Decode(value).Encode(),
            NoteBytes => DeletionNote.Decode(value).Encode(),
            PurgeBytes => PurgeTask.Decode(value).Encode(),
            PointerBytes => (Batch.Decode(value) with { Events = PointerList.Decode(Batch.Decode(value).Events).Encode() }).Encode(),
            ProgressBytes => Progress.Decode(value).Progress.Encode(Progress.Decode(value).Generation),
            HeartbeatBytes => SequencerHeartbeat.Decode(value).Encode(),
            RootBytes => SnapshotRoot.Decode(value).Encode(),
            _ => (Batch.Decode(value) with { Events = EventList.Decode(Batch.Decode(value).Events).Encode() }).Encode(),
        });
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(string.Concat(hex.Split(' ')));
}
