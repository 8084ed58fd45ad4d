using Dynamo.Client.Typed;

namespace Dynamo.Client.Processors;

/// <summary>The item "cursor" of a processor's lease. Clients of 0.15.0 could not read a further member.</summary>
/// <param name="Fence">That of the holder that may replace it.</param>
/// <param name="Cursor">The handler has applied every page up to here.</param>
/// <param name="CaughtUp">When the last page arrived that was caught up, or else when the processor first ran.</param>
internal sealed record Checkpoint(long Fence, string Cursor, DateTimeOffset CaughtUp)
{
    /// <summary>
    /// Resolves the siblings that a joined disk of another cluster leaves. Nothing shows which of two cursors the view
    /// has followed, so the processor starts over.
    /// </summary>
    public static IConflictResolver<Checkpoint> Resolver { get; } = ConflictResolver.Of<Checkpoint>(siblings => new(
        siblings.Max(sibling => sibling.Fence),
        siblings.All(sibling => sibling.Cursor == siblings[0].Cursor) ? siblings[0].Cursor : DynamoWatch.Beginning,
        siblings.Min(sibling => sibling.CaughtUp)));
}
