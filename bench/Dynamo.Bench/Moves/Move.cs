using Dynamo.Bench.Compare;
using Dynamo.Client.Admin;

namespace Dynamo.Bench.Moves;

/// <summary>A reason why data moves to the last node of a cluster.</summary>
/// <param name="id">Its name in `--only`.</param>
/// <param name="name">Its name in the table.</param>
internal abstract class Move(string id, string name)
{
    public static IReadOnlyList<Move> All { get; } = [new Repair(), new Transfer()];

    public string Id { get; } = id;

    public string Name { get; } = name;

    /// <summary>Makes of three nodes without data the cluster that the move leads to.</summary>
    public virtual Task SkipAsync(Peer nodes, DynamoAdmin admin, CancellationToken cancellation) => Task.CompletedTask;

    public abstract Task BeginAsync(Peer nodes, DynamoAdmin admin);
}
