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

    /// <summary>The site's registers that a restore has opened and not closed, whether or not their leases have ended.</summary>
    public static IEnumerable<NamedRegister> OpenRestores(ClusterState state, string site)
    {
        var name = RestoreRegister(site);
        return state.BucketTable.Registers.Where(named => named.Name == name && named.Register.Value == Open);
    }

    /// <summary>
    /// Closes the register of a dead restore, unless it has changed. The version rises by one, so that all nodes write the
    /// same register, and a concurrent renewal wins.
    /// </summary>
    public static ClusterState CloseRestore(ClusterState state, NamedRegister open) =>
        state.BucketTable[open.Bucket].Registers[open.Name] == open.Register
            ? state.With(open with { Register = new(open.Register.Version + 1, "") })
            : state;

    /// <param name="nowMs">Milliseconds since 1970, like the version of a restore's register.</param>
    public static bool IsLeased(Register restore, long nowMs) => restore.Value == Open && nowMs < restore.Version + LeaseMs;

    /// <param name="nowMs">Milliseconds since 1970, like the version of a restore's register.</param>
    /// <returns>Null: no fill is running.</returns>
    public string? WhyOpen(long nowMs) => Seeding.Value == Open ? "its bucket is being filled from a linked data centre"
        : IsLeased(Restore, nowMs) ? "its bucket is being filled by a restore" : null;
}
