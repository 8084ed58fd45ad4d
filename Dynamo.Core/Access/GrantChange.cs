using System.Collections.Immutable;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Access;

/// <summary>An administrator's change of the grants (docs/decisions/clients.md).</summary>
/// <param name="Grants">Each replaces the credential's grant on the same target.</param>
/// <param name="DeniesByDefault">Null leaves the default alone.</param>
/// <param name="IsRestore">The change comes from a backup, and loses to every change by an administrator.</param>
internal sealed record GrantChange(ImmutableArray<Grant> Grants, bool? DeniesByDefault = null, bool IsRestore = false)
{
    /// <summary>With the revoked ones. They all travel in one gossip message.</summary>
    public const int MaxGrants = 4096;

    private const long RestoredVersion = 1;

    // A restored default replaces that of a new cluster. An administrator's has a later version than both.
    private const long FoundedDefault = 1, RestoredDefault = 2;

    /// <summary>A new cluster refuses clients that have no grant.</summary>
    public static TaggedEntries AtFounding(TaggedEntries entries) => GrantEntries.WithDefault(entries, denies: true, FoundedDefault);

    public static bool IsDefaultChosen(TaggedEntries entries) => GrantEntries.DefaultOf(entries).Version > RestoredDefault;

    /// <summary>The refusals that need no node.</summary>
    public string? WhyInvalid() =>
        Grants.Select(grant => grant.WhyInvalid()).FirstOrDefault(reason => reason is not null);

    /// <summary>Applies all parts or none.</summary>
    /// <param name="nowMs">Milliseconds since 1970. Orders the changes at nodes that are cut off from each other.</param>
    public (ClusterState State, string? Refused) ApplyTo(ClusterState state, long nowMs)
    {
        if (WhyInvalid() is { } invalid) return (state, invalid);
        var entries = state.Entries;
        foreach (var grant in Grants)
        {
            if (grant.Right == AccessRight.None && !IsRestore && GrantEntries.Of(entries, grant).Version == 0)
                return (state, $"{grant.Credential} has no grant on {grant.Target}: see 'dynamo admin grants'");
            entries = GrantEntries.With(entries, grant, After(GrantEntries.Of(entries, grant), RestoredVersion));
        }
        if (DeniesByDefault is { } denies)
            entries = GrantEntries.WithDefault(entries, denies, After(GrantEntries.DefaultOf(entries), RestoredDefault));
        return entries.All(EntryTag.Grant).Count() > Math.Max(MaxGrants, state.Entries.All(EntryTag.Grant).Count())
            ? (state, $"the limit of {MaxGrants} grants, revoked ones included, is reached")
            : (state with { Entries = entries }, null);

        long After(TaggedEntry last, long restored) => IsRestore ? restored : Math.Max(Math.Max(last.Version, restored) + 1, nowMs);
    }

    /// <summary>False if a concurrent change has won the merge.</summary>
    public bool HoldsIn(TaggedEntries entries) => IsRestore
        || (!Grants.Except(GrantEntries.All(entries)).Any() && DeniesByDefault != !GrantEntries.DeniesByDefault(entries));

    /// <summary>As the audit log has it.</summary>
    public override string ToString()
    {
        string[] grants = IsRestore ? [$"restore {Grants.Length} grants"] : [.. Grants.Select(grant => $"{grant}")];
        return string.Join(", ", DeniesByDefault is { } denies
            ? [.. grants, $"grants --default {(denies ? "deny" : "allow")}"] : grants);
    }
}
