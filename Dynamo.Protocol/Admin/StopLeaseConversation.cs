using System.Collections.Immutable;
using Dynamo.Core.Replicas;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Asks a member for its <see cref="StopLeases"/>.</summary>
/// <param name="Lease">To grant, renew or release first; null: the request changes nothing.</param>
internal sealed record StopLeaseRequest(StopLease? Lease) : IWireMessage;

/// <param name="Run">Differs after each restart of the member.</param>
internal sealed record StopLeases(long Run, long UptimeMs, ImmutableArray<StopLease> Grants) : IWireMessage;

internal static class StopLeaseCodec
{
    public static void Write(ByteWriter to, StopLeaseRequest m) => to.Nullable(m.Lease, WriteLease);

    public static StopLeaseRequest ReadRequest(ref ByteReader from) => new(from.Nullable(ReadLease));

    public static void Write(ByteWriter to, StopLeases m)
    {
        to.Signed(m.Run);
        to.Count(m.UptimeMs);
        to.List(m.Grants, grant => WriteLease(to, grant));
    }

    public static StopLeases ReadLeases(ref ByteReader from) => new(from.Signed(), from.Count(), from.List(5, ReadLease));

    public static void WriteLease(ByteWriter to, StopLease lease)
    {
        to.Node(lease.Node);
        to.Count(lease.Attempt);
        to.Signed(lease.Run);
        to.Count(lease.DurationMs);
        to.Count(lease.AgeMs);
    }

    public static StopLease ReadLease(ref ByteReader from) =>
        new(from.Node(), from.Count(), from.Signed(), from.Count(), from.Count());
}
