using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tombstones;

/// <summary>
/// Part of a member's answer to a roll call: it holds no hint or stray copy outside some partitions, so the reaper need
/// not ask it about the others (docs/decisions/replication.md).
/// </summary>
/// <param name="Layout">The <c>Placement.SettledId</c> under which it has answered the latest calls.</param>
/// <param name="Held">The partitions in which the member holds records for other nodes.</param>
internal sealed record Vouch(uint Layout, PartitionSet Held)
{
    /// <returns>Null: the member vouches for nothing.</returns>
    public static Vouch? Read(ReadOnlyMemory<byte> answer)
    {
        if (answer.IsEmpty) return null;
        try
        {
            var from = new ByteReader(answer);
            var vouch = new Vouch(from.Fixed32(), PartitionSet.Empty);
            while (!from.AtEnd)
            {
                if (from.Int() is not (< HashRing.MaxPartitions and var partition)) return null;
                vouch = vouch with { Held = vouch.Held.Add(partition) };
            }
            return vouch;
        }
        catch (MalformedBytesException)
        {
            return null;
        }
    }

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.Fixed32(Layout);
        foreach (var partition in Enumerable.Range(0, 64 * Held.Words.Length).Where(Held.Contains)) to.Count(partition);
        return to.ToArray();
    }
}

/// <summary>The vouches on which a reaper relies, or those that a witness knows.</summary>
/// <param name="Layout">See <see cref="Vouch"/>; 0: there are none.</param>
/// <param name="Call">The last roll call that has completed.</param>
internal readonly record struct VouchBasis(uint Layout, long Call)
{
    /// <summary>
    /// A new store cannot speak for the hints of its predecessor. A primary's count of calls proves nothing about vouches
    /// from before its last call.
    /// </summary>
    public bool Supports(VouchBasis reaper) => Layout == reaper.Layout && Call <= reaper.Call;
}
