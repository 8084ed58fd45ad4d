using Dynamo.Client.Leases;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>A suspend of the holder's machine advances its wall clock, but not its monotonic clock.</summary>
public sealed class LeaseClockTests
{
    private static readonly TimeSpan Ttl = TimeSpan.FromHours(1);

    [Fact]
    public void A_lease_is_lost_at_once_after_a_suspend_and_for_good() => WithLease(Ttl, (_, holder, lease) =>
    {
        holder.ClockSkew = Ttl;
        Assert.False(lease.IsHeld);
        Assert.True(lease.Lost.IsCancellationRequested);

        holder.ClockSkew = TimeSpan.Zero;
        Assert.False(lease.IsHeld);
    });

    [Fact]
    public void A_holder_that_only_watches_the_token_learns_of_a_suspend() => WithLease(Ttl, (run, holder, lease) =>
    {
        holder.ClockSkew = Ttl;
        run.Pass(2);

        Assert.True(lease.Lost.IsCancellationRequested);
    });

    [Fact]
    public void A_wall_clock_that_is_set_back_does_not_prolong_a_lease() => WithLease(LeaseUsers.Ttl, (run, holder, lease) =>
    {
        holder.Pause();
        holder.ClockSkew = -Ttl;
        run.Pass(LeaseUsers.Ttl.TotalSeconds);

        Assert.False(lease.IsHeld);
    });

    private static void WithLease(TimeSpan ttl, Action<ScriptedRun, SimProcess, DynamoLease> test) => OwnThread.Run(() =>
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 3, Partitions: 4));
        run.MakeLinearizable(LeaseUsers.Bucket);
        var client = run.Cluster.Client("holder", resendsPuts: false);
        var lease = run.Await(client.TakeLeaseAsync(LeaseUsers.Bucket, "job", ttl: ttl))!;
        Assert.True(lease.IsHeld);
        test(run, run.Cluster.World.Network.Process("holder"), lease);
    });
}
