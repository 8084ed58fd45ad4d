using Dynamo.Core.Membership;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Access;

/// <summary>
/// The format of grants in the gossiped state. Of two entries with one version the greater value wins, so a greater
/// value allows less.
/// </summary>
internal static class GrantEntries
{
    private const byte Allow = 0, Deny = 1;

    public static TaggedEntry Of(TaggedEntries entries, Grant grant) => entries[EntryTag.Grant, NameOf(grant)];

    public static TaggedEntry DefaultOf(TaggedEntries entries) => entries[EntryTag.DefaultAccess, ""];

    public static TaggedEntries With(TaggedEntries entries, Grant grant, long version) =>
        entries.With(EntryTag.Grant, NameOf(grant), new(version, new[] { (byte)(AccessRight.Write - grant.Right) }));

    public static TaggedEntries WithDefault(TaggedEntries entries, bool denies, long version) =>
        entries.With(EntryTag.DefaultAccess, "", new(version, new[] { denies ? Deny : Allow }));

    public static bool DeniesByDefault(TaggedEntries entries) =>
        DefaultOf(entries) is { Version: > 0, Value.Span: not [Allow] };

    /// <summary>By credential, with the revoked ones. A right that only a later release knows allows nothing.</summary>
    public static IEnumerable<Grant> All(TaggedEntries entries)
    {
        foreach (var (name, entry) in entries.All(EntryTag.Grant))
        {
            if (name.Split('\n', 2) is not [var credential, [var scope, .. var target]]) continue;
            var right = entry.Value.Span is [var lacking and < (byte)AccessRight.Write]
                ? AccessRight.Write - lacking : AccessRight.None;
            yield return new(credential, right, target, (GrantScope)(scope - '0'));
        }
    }

    /// <summary>Another cluster's grants and default, except those that would allow more than an own entry does.</summary>
    /// <param name="foundedMs">When the own cluster was founded. Its operators' changes have no lower version.</param>
    public static TaggedEntries WithoutRaises(TaggedEntries theirs, TaggedEntries own, long foundedMs)
    {
        var kept = TaggedEntries.Empty;
        if (DeniesByDefault(theirs)) kept = WithDefault(kept, denies: true, DefaultOf(theirs).Version);
        var ownByCredential = All(own).ToLookup(grant => grant.Credential, StringComparer.Ordinal);
        foreach (var grant in All(theirs).Where(grant => !Raises(grant, [.. ownByCredential[grant.Credential]])))
        {
            var version = Of(theirs, grant).Version;
            // Only a revocation may win over a change that is missing from the own entries.
            if (grant.Right != AccessRight.None) version = Math.Min(version, Math.Max(Of(own, grant).Version, foundedMs));
            kept = With(kept, grant, version);
        }
        return kept;
    }

    /// <summary>0 without grants and without a default.</summary>
    public static ulong HashOf(TaggedEntries entries)
    {
        ByteWriter? to = null;
        foreach (var (name, entry) in entries.All(EntryTag.Grant).Concat(entries.All(EntryTag.DefaultAccess)))
        {
            (to ??= new()).Text(name);
            to.Count(entry.Version);
            to.Bytes(entry.Value.Span);
        }
        return to is null ? 0 : Fingerprint.Of(to);
    }

    // A credential has the greatest right of the grants that cover a bucket, so a grant on another target can raise one too.
    private static bool Raises(Grant grant, Grant[] own)
    {
        if (Array.Find(own, set => NameOf(set) == NameOf(grant)) is { } replaced) return grant.Right > replaced.Right;
        // A credential without any right left is shut out, also from the targets that only the other cluster knows.
        var isShutOut = Array.TrueForAll(own, set => set.Right == AccessRight.None);
        return own.Any(set => grant.Right > set.Right && (isShutOut || Includes(set, grant) || Includes(grant, set)));
    }

    private static bool Includes(Grant wide, Grant narrow) =>
        wide.Scope == GrantScope.Prefix && narrow.Scope != GrantScope.Metrics && Rights.PrefixCovers(wide.Name, narrow.Name);

    private static string NameOf(Grant grant) => $"{grant.Credential}\n{(int)grant.Scope}{grant.Name}";
}
