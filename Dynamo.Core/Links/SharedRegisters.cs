using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Links;

/// <summary>The <see cref="BucketRegisters"/> that cross a link: those of the buckets that both sites hold.</summary>
internal static class SharedRegisters
{
    public static ImmutableArray<NamedRegister> Of(ClusterState state, string self, string peer) =>
        [.. state.BucketTable.Registers.Where(named => Crosses(named) && state.Links.Shares(self, peer, named.Bucket))];

    public static ClusterState Adopt(ClusterState state, string self, string peer, IEnumerable<NamedRegister> theirs) =>
        theirs
            .Where(named => IsValid(named) && Crosses(named) && state.Links.Shares(self, peer, named.Bucket))
            .Aggregate(state, (merged, named) => merged.With(named));

    public static ulong HashOf(ImmutableArray<NamedRegister> registers)
    {
        var bytes = new ByteWriter();
        Write(bytes, registers);
        return Fingerprint.Of(bytes);
    }

    public static void Write(ByteWriter to, ImmutableArray<NamedRegister> registers) => to.List(registers, named =>
    {
        to.Text(named.Bucket);
        to.Text(named.Name);
        to.Count(named.Register.Version);
        to.Text(named.Register.Value);
    });

    public static ImmutableArray<NamedRegister> Read(ref ByteReader from) =>
        from.List(4, static (ref item) => new NamedRegister(item.Text(), item.Text(), new(item.Count(), item.Text())));

    // Only the site that has checked its stores may turn the option on.
    private static bool Crosses(NamedRegister named) => named.Name != LinearizableBuckets.Register;

    private static bool IsValid(NamedRegister named) => StorageKey.WhyNotBucket(named.Bucket) is null
        && !named.Name.Contains(' ', StringComparison.Ordinal) && named.Register.Version < long.MaxValue / 2;
}
