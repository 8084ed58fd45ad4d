using Dynamo.Core.Membership;

namespace Dynamo.Core.Indexes;

/// <summary>
/// Tells whether a restore or a link is filling a bucket in one site. Its indexes are incomplete meanwhile, and until they
/// have caught up afterwards. Registers cross links, so each site has its own.
/// </summary>
internal readonly record struct BucketFill(Register Restore, Register Seeding)
{
    public const string Open = "1";

    /// <summary>A restore renews its register within this time, so a killed one does not suspend the indexes for good.</summary>
    public const long LeaseMs = 60_000;

    /// <summary>Rises when a fill begins, is renewed or ends.</summary>
    public long Version => Restore.Version + Seeding.Version;

    public static string RestoreRegister(string site) => $"restoring:{Uri.EscapeDataString(site)}";

    public static string SeedingRegister(string site) => $"seeding:{Uri.EscapeDataString(site)}";

    public static BucketFill Of(ClusterState state, string site, string bucket)
    {
        var registers = state.BucketTable[bucket].Registers;
        return new(registers[RestoreRegister(site)], registers[SeedingRegister(site)]);
    }

    /// <param name="nowMs">Milliseconds since 1970, like the version of a restore's register.</param>
    /// <returns>Null: no fill is running.</returns>
    public string? WhyOpen(long nowMs) => Seeding.Value == Open ? "its bucket is being filled from a linked data centre"
        : Restore.Value == Open && nowMs < Restore.Version + LeaseMs ? "its bucket is being filled by a restore" : null;
}
