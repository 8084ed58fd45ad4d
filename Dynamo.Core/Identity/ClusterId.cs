using System.Collections.Immutable;
using System.Globalization;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Tombstones;

namespace Dynamo.Core.Identity;

/// <summary>
/// The id by which nodes tell their cluster from another of the same name (docs/decisions/identity.md). It is the
/// founding of the roll calls, which the stores of every release hold. 0 is an id.
/// </summary>
internal static class ClusterId
{
    private const string SettingKey = "cluster-id";

    /// <returns>Null: the node has no cluster.</returns>
    public static long? Of(ClusterState state) => Completeness.IsFormed(state) ? new RollCalls(state).Bootstrap : null;

    /// <returns>Null: the difference lacks the header and the entries, which are sent only together.</returns>
    public static long? OfDifference(ClusterState difference)
    {
        var calls = new RollCalls(difference);
        return calls.Stamp != default || difference.Level >= FeatureLevel.V0120 ? calls.Bootstrap : null;
    }

    /// <summary>The entry among the settings of a syn.</summary>
    public static AgreedSetting ToSetting(long? id) => new(SettingKey, id?.ToString(CultureInfo.InvariantCulture) ?? "");

    /// <returns>Null: the sender has no cluster.</returns>
    public static long? OfSyn(ImmutableArray<AgreedSetting> settings)
    {
        var text = settings.FirstOrDefault(setting => setting.Key == SettingKey).Value;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;
    }

    /// <summary>The sender of the syn has found no cluster yet.</summary>
    public static bool IsWaiting(ImmutableArray<AgreedSetting> settings) => settings.Contains(ToSetting(null));
}
