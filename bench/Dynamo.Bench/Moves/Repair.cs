using Dynamo.Bench.Compare;
using Dynamo.Client.Admin;

namespace Dynamo.Bench.Moves;

/// <summary>One of the three nodes has lost its store, and so a replica of every key. It has been started again with an empty one, and anti-entropy fills it.</summary>
internal sealed class Repair() : Move("repair", "the repair of a node that lost its store")
{
    public override Task BeginAsync(Peer nodes, DynamoAdmin admin) => nodes.EmptyLastNodeAsync();
}
