using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Tombstones;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Disasters;

/// <summary>
/// The part of a node's state that tells on which side of a recovery its store is (docs/decisions/disasters.md).
/// Two histories are foreign if one of them <see cref="Ends"/> the other.
/// </summary>
/// <param name="FoundingId">That of the <see cref="ClusterHeader"/>.</param>
/// <param name="CallsFounding">The founding of the latest roll call.</param>
/// <param name="Plan">Null: a recovery can discard none.</param>
/// <param name="IsRefilling">The store replaces a lost one, and may merely have adopted a peer's history.</param>
internal sealed record History(
    long FoundingId, long CallsFounding, ImmutableArray<RecoveryFloor> Floors, RingRecovery RingRecovery, LastPlan? Plan,
    bool IsRefilling)
{
    // Older releases compare only the settings that they know, and so ignore this one.
    private const string SettingKey = "history";

    public static History Of(ClusterState state, NodeId node)
    {
        var calls = new RollCalls(state);
        // The stores that begin a recovery refill too, but before the first answer in their names.
        var isRefilling = PossibleLoss.IsReplaced(state, node) && calls.HasAnsweredAny(node);
        return new(
            state.Header.FoundingId, calls.Stamp.Founding, calls.Floors, RingRecovery.Of(state),
            RingRecovery.LastPlanOf(state), isRefilling);
    }

    /// <summary>Whether this history has a recovery that the other has missed, and must not merge with.</summary>
    public bool Ends(History other) =>
        Floors.Any(recovery => recovery.Founding > other.CallsFounding && recovery.Floor > other.FoundingId)
        || DiscardsPlanOf(other);

    public bool DiscardsPlanOf(History other)
    {
        // Nodes that have booted without their volumes have only founded a ring, and the volumes must still win.
        var isLaterFounding = other.Plan is { RingEpoch: 1 } && other.FoundingId > RingRecovery.Epoch;
        return !isLaterFounding && RingRecovery.Undoes(other.Plan);
    }

    /// <summary>The entry among the settings of a syn.</summary>
    /// <param name="history">Null: the store has none.</param>
    public static AgreedSetting ToSetting(History? history) =>
        new(SettingKey, history is null ? "" : Convert.ToBase64String(history.ToBytes()));

    /// <returns>Null: the sender's store has none, or its entry is malformed.</returns>
    public static History? Find(ImmutableArray<AgreedSetting> settings) =>
        settings.FirstOrDefault(setting => setting.Key == SettingKey).Value is { Length: > 0 } text ? Parse(text) : null;

    private static History? Parse(string text)
    {
        try
        {
            var from = new ByteReader(Convert.FromBase64String(text));
            return new(
                FoundingId: from.Signed(),
                CallsFounding: from.Signed(),
                Floors: from.List(2, static (ref floor) => new RecoveryFloor(floor.Signed(), floor.Signed())),
                RingRecovery: new(from.Signed(), (from.Signed(), from.Fixed64())),
                Plan: from.Bool() ? new LastPlan(from.Signed(), (from.Signed(), from.Fixed64()), from.Bool()) : null,
                IsRefilling: from.Bool());
        }
        catch (Exception e) when (e is FormatException or MalformedBytesException)
        {
            return null;
        }
    }

    private byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.Signed(FoundingId);
        to.Signed(CallsFounding);
        to.List(Floors, recovery =>
        {
            to.Signed(recovery.Founding);
            to.Signed(recovery.Floor);
        });
        to.Signed(RingRecovery.Epoch);
        to.Signed(RingRecovery.Base.Epoch);
        to.Fixed64(RingRecovery.Base.PlanId);
        to.Bool(Plan is not null);
        if (Plan is { } plan)
        {
            to.Signed(plan.RingEpoch);
            to.Signed(plan.Id.Epoch);
            to.Fixed64(plan.Id.PlanId);
            to.Bool(plan.MayLose);
        }
        to.Bool(IsRefilling);
        return to.ToArray();
    }
}
