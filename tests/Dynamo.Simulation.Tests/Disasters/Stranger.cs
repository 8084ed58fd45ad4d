using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>A node of another cluster that has the name and the address of a dead member.</summary>
internal sealed class Stranger
{
    private readonly SimCluster _cluster;
    private readonly SimNode _member;
    private readonly Action _attachVolume;
    private readonly string _overrides;

    /// <param name="member">Its process must be dead.</param>
    /// <param name="hasSameName">The other cluster differs only in its id, like that of a stray disk.</param>
    public Stranger(SimCluster cluster, SimNode member, bool hasSameName)
    {
        (_cluster, _member) = (cluster, member);
        _attachVolume = member.Disk.Copy(isMarked: false);
        _overrides = member.Overrides;
        cluster.World.HasStrayDisks = true;
        member.Disk.Wipe();
        member.Overrides += $"\ndynamo.cluster {{ name = {(hasSameName ? cluster.Name : "other")}, founders = [], seeds = [] }}\n";
        cluster.Start(member);
    }

    /// <summary>The member starts again, on its own volume.</summary>
    public void GiveAddressBack() => _cluster.SwapDisks([_member], node =>
    {
        _attachVolume();
        node.Overrides = _overrides;
    });
}
