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

    private static string NameOf(Grant grant) => $"{grant.Credential}\n{(int)grant.Scope}{grant.Name}";
}
