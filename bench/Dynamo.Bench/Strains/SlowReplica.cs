using Dynamo.Bench.Compare;
using Dynamo.Bench.Processes;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Strains;

/// <summary>
/// One of the three nodes stands still for four fifths of the time. It is drained before, so that it coordinates no requests: all have a quorum without it, and each
/// asks it too.
/// </summary>
internal sealed class SlowReplica() : Strain("slow-replica", "a replica that stands still 80 % of the time")
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private CancellationTokenSource _end = new();
    private Task _pausing = Task.CompletedTask;

    public override Task PrepareAsync(Peer nodes) => DrainAsync(nodes, isOn: true);

    public override Task LeaveAsync(Peer nodes) => DrainAsync(nodes, isOn: false);

    public override Task BeginAsync(Peer nodes)
    {
        _end = new CancellationTokenSource();
        _pausing = PauseAsync(nodes.NodeIds[^1], _end.Token);
        return Task.CompletedTask;
    }

    public override Task EndAsync(Peer nodes)
    {
        _end.Cancel();
        return _pausing;
    }

    private static async Task PauseAsync(int process, CancellationToken end)
    {
        try
        {
            while (!end.IsCancellationRequested)
            {
                Signals.Pause(process);
                await Task.Delay(80, CancellationToken.None);
                Signals.Resume(process);
                await Task.Delay(20, CancellationToken.None);
            }
        }
        finally
        {
            Signals.Resume(process);
        }
    }

    private static async Task DrainAsync(Peer nodes, bool isOn)
    {
        await using var admin = DynamoAdmin.Open();
        await admin.DrainAsync(NodeAddress.Parse(nodes.Addresses[^1]), isOn, Limit);
    }
}
