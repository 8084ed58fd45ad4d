using Dynamo.Bench.Compare;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Moves;

/// <summary>A fourth node joins and receives three quarters of all partitions, and the others drop what they have handed off.</summary>
internal sealed class Transfer() : Move("transfer", "the transfer of partitions to a fourth node")
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public override async Task SkipAsync(Peer nodes, DynamoAdmin admin, CancellationToken cancellation)
    {
        await BeginAsync(nodes, admin);
        while (!(await admin.RingAsync(NodeAddress.Parse(nodes.Addresses[0]), Limit)).IsSettled) await Task.Delay(Pause, cancellation);
    }

    public override async Task BeginAsync(Peer nodes, DynamoAdmin admin)
    {
        await nodes.AddNodeAsync();
        var contact = NodeAddress.Parse(nodes.Addresses[0]);
        await admin.JoinAsync(contact, NodeAddress.Parse(nodes.Addresses[^1]), Limit);
        if (!await admin.CommitAsync(contact, await admin.PlanAsync(contact, Limit), Limit)) throw new BenchException("the plan was not committed");
    }
}
