using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>
/// The state of one direction of a link. The first that applies is the state. The numbers are part of the format.
/// </summary>
internal enum LinkPhase : byte
{
    /// <summary>The peer does not respond, or has not yet.</summary>
    Down,

    /// <summary>The sites have different links, scopes or shared options, and are merging them.</summary>
    Disagreeing,

    /// <summary>
    /// A setting differs, under which one site would destroy the other's data. No record crosses either way.
    /// </summary>
    Drifted,

    /// <summary>This site was started from copies. It receives, and sends nothing.</summary>
    Held,

    /// <summary>Records flow, and the peer refuses reads of some or all buckets until a proof has ended.</summary>
    Seeding,

    /// <summary>Records flow, and the recovery point waits for a proof.</summary>
    Comparing,

    /// <summary>Records flow, and the journals carry the recovery point.</summary>
    Up,
}

/// <summary>An input of <see cref="LinkLife"/>.</summary>
internal abstract record LinkEvent
{
    /// <summary>A heartbeat got no response, or a refusal.</summary>
    public sealed record Failed(string Reason) : LinkEvent;

    /// <param name="Hash">Of the peer's link state.</param>
    public sealed record Welcomed(ulong Hash) : LinkEvent;

    public sealed record Told(SiteFacts Facts) : LinkEvent;

    /// <summary>The peer has checked this node's <see cref="SiteSerial"/>.</summary>
    public sealed record Vetted(bool IsOld) : LinkEvent;
}

/// <summary>
/// One node's knowledge of a linked site, and the link's state that follows from it (docs/decisions/datacenters.md).
/// </summary>
internal sealed record LinkLife(string Self, string Peer)
{
    private const int BeatsPerQuery = 10;

    /// <summary>Null: the last heartbeat has failed.</summary>
    public TimeSpan? ConnectedSince { get; private init; }

    /// <summary>Null: not known since this node started.</summary>
    public SiteFacts? Facts { get; private init; }

    /// <summary>When the peer was last found to be started from copies. It has lost earlier recovery points.</summary>
    public TimeSpan? RolledBackAt { get; private init; }

    /// <summary>The peer knows that this node's store has missed a reaping.</summary>
    public bool IsOld { get; private init; }

    public ulong PeerHash { get; private init; }

    private string Failure { get; init; } = "connecting";

    private int BeatsToQuery { get; init; }

    /// <summary>The next heartbeat must ask for the peer's facts first.</summary>
    public bool AreFactsDue => BeatsToQuery <= 0 || Facts is not { Seeding.IsEmpty: true, MayBeCopy: false };

    public LinkLife Next(LinkEvent e, TimeSpan now) => e switch
    {
        LinkEvent.Failed failed => this with { Failure = failed.Reason, ConnectedSince = null, BeatsToQuery = 0 },
        // A new link state may start a seeding there.
        LinkEvent.Welcomed(var hash) => this with
        {
            Failure = "",
            ConnectedSince = ConnectedSince ?? now,
            PeerHash = hash,
            BeatsToQuery = hash == PeerHash ? BeatsToQuery - 1 : 0,
        },
        LinkEvent.Told(var facts) => this with
        {
            Facts = facts,
            BeatsToQuery = BeatsPerQuery,
            RolledBackAt = facts.MayBeCopy && Facts is not { MayBeCopy: true } ? now : RolledBackAt,
        },
        LinkEvent.Vetted(var isOld) => this with { IsOld = isOld },
        _ => this,
    };

    /// <summary>The state, if no record may be sent in it, and the reason.</summary>
    public (LinkPhase Phase, string Reason)? Stoppage(LinkState links, ImmutableArray<AgreedSetting> settings, bool isHeld) =>
        Failure != "" ? (LinkPhase.Down, Failure)
        : PeerHash != links.Hash ? (LinkPhase.Disagreeing, $"{Peer} has other links or options")
        : WhyNotReceive(settings) is { } drift ? (LinkPhase.Drifted, drift)
        : isHeld || IsOld ? (LinkPhase.Held, SiteCompleteness.WhyHeld(Self))
        : null;

    /// <summary>The state of a link without a <see cref="Stoppage"/>.</summary>
    public LinkPhase Flow(LinkState links, bool needsProof) =>
        links.IsSeeding(Peer) || Facts is { Seeding.IsEmpty: false } ? LinkPhase.Seeding
        : needsProof ? LinkPhase.Comparing : LinkPhase.Up;

    /// <summary>A site that has restarted with other settings must find that out before it merges a record.</summary>
    public string? WhyNotReceive(ImmutableArray<AgreedSetting> settings) =>
        Facts is null ? $"{Self} has not compared its settings with those of {Peer} yet"
        : Drift(settings).RemoveAll(difference => !difference.IsRefused) is { IsEmpty: false } harmful
            ? $"{InWords(harmful)}, so no record crosses until they match" : null;

    /// <summary>Describes the settings that differ; null: all match.</summary>
    public string? DriftWarning(ImmutableArray<AgreedSetting> settings) => Drift(settings) is { IsEmpty: false } drift
        ? $"linked data centres must have the same settings, but {InWords(drift)}" : null;

    private ImmutableArray<SettingDifference> Drift(ImmutableArray<AgreedSetting> settings) =>
        Facts is null || Facts.Settings.SequenceEqual(settings) ? [] : Linking.Differences(settings, Facts.Settings);

    private string InWords(ImmutableArray<SettingDifference> drift) =>
        Agreement.InWords(drift, new NodeId(Self), new NodeId(Peer));
}
