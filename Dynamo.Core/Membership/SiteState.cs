using System.Collections.Immutable;
using System.IO.Hashing;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>The subject of a <see cref="SiteMark"/>. The numbers are part of the format.</summary>
internal enum MarkKind : byte
{
    /// <summary>
    /// A bucket whose keys are in other sites, which the mark names. The version is that of the bucket's scope. The mark
    /// of <see cref="Links.SiteCompleteness.AllBuckets"/> has the site's id, and names the buckets that are complete.
    /// </summary>
    Fill,

    /// <summary>A change of a bucket's shared options that not all peers have shown. The mark names those that have.</summary>
    Change,

    /// <summary>A bucket's shared options of this version settled a conflict. The mark has the options that lost.</summary>
    Conflict,

    /// <summary>A node that gave its peers all its records before it stopped. The version is its incarnation.</summary>
    CleanStop,

    /// <summary>A node that was started from a copy of its data directory, and is not refilled yet.</summary>
    Copy,

    /// <summary>The whole site was started from copies, and sends nothing.</summary>
    Hold,

    /// <summary>Has no effect. Stored states hold such marks, and nodes relay them.</summary>
    OlderSite,

    /// <summary>A bucket's shared options and their <see cref="SiteMark.Past"/>. Only this kind crosses links.</summary>
    Lineage,
}

/// <summary>Later stages win over earlier ones.</summary>
internal enum MarkStage : byte
{
    Open,

    /// <summary>A fill has ended without a complete source.</summary>
    Lost,
    Closed,
}

/// <summary>The higher version wins, then the later stage.</summary>
internal sealed record SiteMark(long Version, MarkStage Stage = MarkStage.Open)
{
    public static readonly ImmutableSortedDictionary<string, long> NoPast =
        ImmutableSortedDictionary.Create<string, long>(StringComparer.Ordinal);

    public ImmutableArray<string> Names { get; init; } = [];

    public SharedOptions? Options { get; init; }

    /// <summary>
    /// The version vector of the options: for each site, the version of its last change among the options and their
    /// predecessors. Empty: unknown.
    /// </summary>
    public ImmutableSortedDictionary<string, long> Past { get; init; } = NoPast;

    public bool HasSeen(SiteMark other) =>
        other.Past.IsEmpty || other.Past.All(change => Past.GetValueOrDefault(change.Key) >= change.Value);

    public SiteMark Merge(SiteMark other) =>
        Version != other.Version ? (Version > other.Version ? this : other)
        : Options != other.Options ? (HasLaterOptions(other) ? this : other)
        : IsFurther(other) ? WithPastOf(other) : other.WithPastOf(this);

    private SiteMark WithPastOf(SiteMark other) => HasSeen(other) ? this : this with
    {
        Past = Past.SetItems(other.Past.Where(change => change.Value > Past.GetValueOrDefault(change.Key))),
    };

    private bool IsFurther(SiteMark other) =>
        Stage != other.Stage ? Stage > other.Stage
        : Names.Length != other.Names.Length ? Names.Length > other.Names.Length
        : string.CompareOrdinal(string.Join(' ', Names), string.Join(' ', other.Names)) >= 0;

    private bool HasLaterOptions(SiteMark other) =>
        Options is { } own && (other.Options is not { } theirs || own.Merge(theirs) == own);
}

/// <summary>
/// A cluster's own notes about its links (docs/decisions/datacenters.md): a CRDT that spreads by gossip.
/// Unlike <see cref="LinkState"/> it is not compared across links.
/// </summary>
internal sealed class SiteState(ImmutableSortedDictionary<(MarkKind Kind, string Name), SiteMark> marks)
{
    public static readonly SiteState Empty = new(ImmutableSortedDictionary.Create<(MarkKind Kind, string Name), SiteMark>(
        Comparer<(MarkKind Kind, string Name)>.Create((a, b) =>
            a.Kind != b.Kind ? (int)a.Kind - (int)b.Kind : string.CompareOrdinal(a.Name, b.Name))));

    public bool IsEmpty => marks.IsEmpty;

    public ulong Hash => field != 0 ? field : field = HashOf(this);

    private ImmutableSortedDictionary<(MarkKind Kind, string Name), SiteMark> Marks => marks;

    public SiteMark? this[MarkKind kind, string name] => marks.GetValueOrDefault((kind, name));

    public bool IsOpen(MarkKind kind, string name) => this[kind, name] is { Stage: MarkStage.Open };

    public IEnumerable<(string Name, SiteMark Mark)> All(MarkKind kind, MarkStage stage = MarkStage.Open) =>
        marks.Where(entry => entry.Key.Kind == kind && entry.Value.Stage == stage).Select(entry =>
            (entry.Key.Name, entry.Value));

    public SiteState Only(MarkKind kind) => new(marks.RemoveRange(marks.Keys.Where(key => key.Kind != kind)));

    public SiteState With(MarkKind kind, string name, SiteMark mark) =>
        (this[kind, name]?.Merge(mark) ?? mark) is var merged && ReferenceEquals(merged, this[kind, name]) ? this
            : new(marks.SetItem((kind, name), merged));

    /// <summary>Moves a mark on, if there is one.</summary>
    public SiteState With(MarkKind kind, string name, MarkStage stage) =>
        this[kind, name] is { } mark ? With(kind, name, mark with { Stage = stage }) : this;

    /// <summary>Closes all marks of a kind that are at a stage.</summary>
    public SiteState Close(MarkKind kind, MarkStage stage = MarkStage.Open) =>
        All(kind, stage).Aggregate(this, (site, entry) => site.With(kind, entry.Name, MarkStage.Closed));

    public SiteState Merge(SiteState other) => other.IsEmpty || other.Hash == Hash ? this
        : other.Marks.Aggregate(this, (site, entry) => site.With(entry.Key.Kind, entry.Key.Name, entry.Value));

    public static void Write(ByteWriter to, SiteState site) => to.List(site.Marks, entry =>
    {
        to.Byte((byte)entry.Key.Kind);
        to.Text(entry.Key.Name);
        to.Count(entry.Value.Version);
        to.Byte((byte)entry.Value.Stage);
        to.List(entry.Value.Names, to.Text);
        to.Bool(entry.Value.Options is not null);
        if (entry.Value.Options is { } options) LinkStateCodec.Write(to, options);
        to.List(entry.Value.Past, change =>
        {
            to.Text(change.Key);
            to.Count(change.Value);
        });
    });

    public static SiteState Read(ref ByteReader from)
    {
        var site = Empty;
        for (var left = from.ListLength(6); left > 0; left--)
        {
            site = site.With(from.OneOf<MarkKind>(), from.Text(), new SiteMark(from.Count(), from.OneOf<MarkStage>())
            {
                Names = from.Texts(),
                Options = from.Bool() ? LinkStateCodec.ReadOptions(ref from) : null,
                Past = SiteMark.NoPast
                    .SetItems(from.List(2, static (ref change) => KeyValuePair.Create(change.Text(), change.Count()))),
            });
        }
        return site;
    }

    private static ulong HashOf(SiteState site)
    {
        var to = new ByteWriter();
        Write(to, site);
        return XxHash3.HashToUInt64(to.Written);
    }
}
