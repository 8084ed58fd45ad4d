using System.Collections.Immutable;
using System.IO.Hashing;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>The subject of a <see cref="TaggedEntry"/>. The numbers are part of the format.</summary>
internal enum EntryTag
{
    /// <summary>By founding: the last roll call that has begun.</summary>
    RollCall = 1,

    /// <summary>By founding and node: the last roll call that the node has answered, with its vouch.</summary>
    RollAnswer = 2,

    /// <summary>By pair of linked sites: the serial number that this site shows to the other.</summary>
    SiteSerial = 3,

    /// <summary>By pair of linked sites: the lowest serial number that this site accepts from the other.</summary>
    SiteFloor = 4,

    /// <summary>By node: it had set-aside records when it reached feature level 0.9.0.</summary>
    SetAsideAtUpgrade = 5,

    /// <summary>By bucket: the feed's generation as linked sites compare it, where this site's feed id has another.</summary>
    FeedAdopted = 10,

    /// <summary>By bucket: the last generation that turned the feed on.</summary>
    FeedTurnedOn = 11,

    /// <summary>By bucket: the last generation that shortened the feed's retention.</summary>
    FeedShortened = 12,

    /// <summary>Without a name, or as "point": see <see cref="Backup.BackupAge"/>.</summary>
    LastBackup = 13,

    /// <summary>Without a name: see <see cref="Planning.WaitingPlan"/>.</summary>
    WaitingPlan = 14,

    /// <summary>By node: the last waiting plan that the node has heard of.</summary>
    PlanHeard = 15,

    /// <summary>By bucket: see <see cref="BucketMove.FormerW"/>.</summary>
    FormerW = 16,

    /// <summary>Has no effect. Stored states hold such entries, and nodes relay them.</summary>
    FormerFounding = 18,

    /// <summary>By cause, a flag that stays off once accepted: see <see cref="Replicas.PossibleLoss"/>.</summary>
    PossibleLoss = 19,

    /// <summary>By node, a flag: its store was replaced or rolled back, and has not refilled yet.</summary>
    StoreReplaced = 20,

    /// <summary>By node and founding: a store of the node has passed for its first one.</summary>
    FirstStore = 21,

    /// <summary>By node: its <see cref="Losses.LostPartitions"/>.</summary>
    LostPartitions = 22,

    /// <summary>By node, a flag: see <see cref="Losses.OnlyCopies"/>.</summary>
    OnlyCopies = 23,

    /// <summary>By node and store id: see <see cref="Identity.UndecidedStores"/>.</summary>
    UndecidedStore = 24,

    /// <summary>Without a name: the epoch of an earlier release's recovery, which is also the id of its feeds.</summary>
    RingRecovery = 25,

    /// <summary>As <see cref="FormerFounding"/>.</summary>
    Recovering = 26,

    /// <summary>Without a name, a flag: see <see cref="Planning.Overtaking.NeedsFollowUp"/>.</summary>
    FollowUpPlan = 27,

    /// <summary>By node, a flag that only older releases set: its set-aside records are from before a restore.</summary>
    PredatesRestore = 28,

    /// <summary>By name that the cluster has had: see <see cref="Indexes.FormerNames"/>.</summary>
    FormerName = 29,

    /// <summary>By credential and target: see <see cref="Access.GrantEntries"/>.</summary>
    Grant = 30,

    /// <summary>Without a name: whether a credential without grants is refused.</summary>
    DefaultAccess = 31,

    /// <summary>By node, a flag: see <see cref="Gossip.StopNotices"/>.</summary>
    Stopping = 32,

    /// <summary>By node: how often it has joined with a <see cref="Identity.ForeignDisk"/>.</summary>
    ForeignDisk = 33,

    /// <summary>By bucket: see <see cref="Identity.WithheldOptions"/>.</summary>
    WithheldOptions = 34,

    /// <summary>By bucket: see <see cref="Identity.MergedOptions"/>.</summary>
    MergedOptions = 35,
}

/// <summary>A register: the higher version wins, then the greater bytes.</summary>
internal readonly record struct TaggedEntry(long Version, ReadOnlyMemory<byte> Value = default)
{
    /// <summary>The state of a flag, whose version counts its changes.</summary>
    public bool IsOn => Version % 2 == 1;

    public bool Follows(TaggedEntry other) =>
        Version != other.Version ? Version > other.Version : Value.Span.SequenceCompareTo(other.Value.Span) > 0;
}

/// <summary>
/// The extensible part of the gossiped state. All entries merge by one rule, so a node
/// also saves and relays the entries whose tag only a later release knows.
/// </summary>
internal sealed class TaggedEntries
{
    public static readonly TaggedEntries Empty = new(ImmutableSortedDictionary.Create<(EntryTag, string), TaggedEntry>(
        Comparer<(EntryTag Tag, string Name)>.Create((a, b) =>
            a.Tag != b.Tag ? a.Tag - b.Tag : string.CompareOrdinal(a.Name, b.Name))));

    private readonly ImmutableSortedDictionary<(EntryTag Tag, string Name), TaggedEntry> _entries;
    private ILookup<EntryTag, (string Name, TaggedEntry Entry)>? _byTag;

    private TaggedEntries(ImmutableSortedDictionary<(EntryTag, string), TaggedEntry> entries) => _entries = entries;

    public bool IsEmpty => _entries.IsEmpty;

    /// <summary>0 without entries.</summary>
    public ulong Hash => field != 0 || IsEmpty ? field : field = XxHash3.HashToUInt64(ToBytes());

    /// <summary>A missing entry has version 0.</summary>
    public TaggedEntry this[EntryTag tag, string name] => _entries.GetValueOrDefault((tag, name));

    /// <summary>In the ordinal order of the names.</summary>
    public IEnumerable<(string Name, TaggedEntry Entry)> All(EntryTag tag) =>
        (_byTag ??= _entries.ToLookup(e => e.Key.Tag, e => (e.Key.Name, e.Value)))[tag];

    public TaggedEntries With(EntryTag tag, string name, TaggedEntry entry) =>
        entry.Follows(this[tag, name]) ? new(_entries.SetItem((tag, name), entry)) : this;

    public TaggedEntries WithFlag(EntryTag tag, string name, bool isOn) =>
        this[tag, name] is var flag && flag.IsOn == isOn ? this : With(tag, name, new(flag.Version + 1));

    /// <summary>Only for a state that has not been gossiped yet, because a merge brings the entries back.</summary>
    public TaggedEntries Without(EntryTag tag) => new(_entries.RemoveRange(All(tag).Select(entry => (tag, entry.Name))));

    public TaggedEntries Merge(TaggedEntries other) =>
        other._entries.Aggregate(this, (merged, entry) => merged.With(entry.Key.Tag, entry.Key.Name, entry.Value));

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.List(_entries, entry =>
        {
            to.Count((int)entry.Key.Tag);
            to.Text(entry.Key.Name);
            to.Count(entry.Value.Version);
            to.Bytes(entry.Value.Value.Span);
        });
        return to.ToArray();
    }

    public static TaggedEntries Read(ref ByteReader from)
    {
        var entries = Empty;
        for (var left = from.ListLength(4); left > 0; left--)
            entries = entries.With((EntryTag)from.Int(), from.Text(), new(from.Count(), from.BytesInPlace().ToArray()));
        return entries;
    }
}
