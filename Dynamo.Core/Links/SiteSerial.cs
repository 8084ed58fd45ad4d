using System.Buffers.Binary;
using Dynamo.Core.Membership;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Links;

/// <summary>
/// The number by which a linked site recognises this site's old stores (docs/decisions/datacenters.md). A site that was
/// rolled back whole can make roll calls alone, but raises this number only with the peer's confirmation.
/// </summary>
/// <param name="Number">0: the peer has never confirmed one.</param>
/// <param name="RaisedAt">The latest roll call when the number was raised.</param>
/// <param name="Confirmed">The peer refuses lower numbers.</param>
/// <param name="ConfirmedCall">The latest roll call when that number was raised.</param>
internal readonly record struct SiteSerial(long Number, RollStamp RaisedAt, long Confirmed, long ConfirmedCall)
{
    // One call carries a new number to the node that begins the next call, which carries it to all.
    private const int CallsToSpread = 2;

    public static SiteSerial Of(ClusterState state, string self, string peer)
    {
        var (number, value) = state.Entries[EntryTag.SiteSerial, NameOf(peer, state.Links.PairOf(self, peer))];
        return value.Length < 4 * sizeof(long) ? default : new(number, new(At(0), At(1)), At(2), At(3));

        long At(int index) => BinaryPrimitives.ReadInt64BigEndian(value.Span[(index * sizeof(long))..]);
    }

    /// <summary>The receiver's side: raises the floor of a peer's numbers, unless the peer's number is below it.</summary>
    /// <returns>Null: the peer's store is old.</returns>
    public static ClusterState? Admit(ClusterState state, string peer, ulong pair, long number, long floor) =>
        number < state.Entries[EntryTag.SiteFloor, NameOf(peer, pair)].Version ? null
            : state.With(state.Entries.With(EntryTag.SiteFloor, NameOf(peer, pair), new(floor)));

    /// <summary>The operator accepts that deleted keys may come back. Numbers rise more slowly than the clock.</summary>
    public static ClusterState Merge(ClusterState state, string self, long nowMs) =>
        state.Links.PeersOf(self).Aggregate(state, (merged, peer) =>
        {
            // A copy may predate the first number, so reaping must not wait for it.
            var serial = Of(state, self, peer) is { Number: > 0 } known ? known : new() { ConfirmedCall = long.MaxValue };
            var latest = new RollCalls(state).Stamp;
            return new SiteSerial(serial.Number + nowMs, latest, serial.Confirmed, serial.ConfirmedCallIn(latest.Founding))
                .Into(merged, self, peer);
        });

    /// <summary>
    /// The buckets whose due tombstones may go: each site that shares them refuses every copy from before those tombstones.
    /// </summary>
    public static Func<string, bool> MayReap(ClusterState state, string self)
    {
        var calls = new RollCalls(state);
        var (due, founding) = (calls.Completed - AnswerLog.CallsToReap, calls.Stamp.Founding);
        var unaware = state.Links.PeersOf(self)
            .Where(peer => Of(state, self, peer) is { Number: > 0 } serial && serial.ConfirmedCallIn(founding) <= due)
            .ToArray();
        return bucket => !unaware.Any(peer => state.Links.Shares(self, peer, bucket));
    }

    /// <summary>The highest number that every member has saved.</summary>
    public long FloorIn(RollCalls calls) =>
        calls.Stamp.Founding == RaisedAt.Founding && calls.Completed >= RaisedAt.Call + CallsToSpread ? Number : Confirmed;

    /// <param name="floor">The peer has accepted this number as its floor.</param>
    public SiteSerial After(long floor, RollStamp latest) =>
        floor == Number ? new(Number + 1, latest, Number, RaisedAt.Call)
        : latest.Founding != RaisedAt.Founding ? this with { RaisedAt = latest, ConfirmedCall = 0 }
        : this;

    // Big-endian, so that the later roll call wins between equal numbers.
    public ClusterState Into(ClusterState state, string self, string peer)
    {
        ReadOnlySpan<long> fields = [RaisedAt.Founding, RaisedAt.Call, Confirmed, ConfirmedCall];
        var value = new byte[fields.Length * sizeof(long)];
        for (var i = 0; i < fields.Length; i++) BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(i * sizeof(long)), fields[i]);
        return state.With(state.Entries.With(EntryTag.SiteSerial, NameOf(peer, state.Links.PairOf(self, peer)), new(Number, value)));
    }

    // The calls of a new founding start again at 1.
    private long ConfirmedCallIn(long founding) =>
        founding == RaisedAt.Founding || ConfirmedCall == long.MaxValue ? ConfirmedCall : 0;

    private static string NameOf(string peer, ulong pair) => $"{peer} {pair:x}";
}
