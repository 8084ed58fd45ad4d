using Dynamo.Client.Proxy;

namespace Dynamo.Client;

/// <summary>One operation's place in a <see cref="KeyQueue"/>.</summary>
/// <param name="kind">Neighbours of an equal kind share one write. Null: the operation shares none.</param>
internal sealed class Turn(object? kind)
{
    public BlockedCaller? Caller { get; } = BlockedCaller.Current;

    /// <summary>
    /// Ends the wait with the operation's outcome, or with null if the operation must run. Null: it has never waited.
    /// </summary>
    public TaskCompletionSource<Task?>? Wait { get; set; }

    /// <summary>Its place in the queue, until it or the write that it shares starts.</summary>
    public LinkedListNode<Turn>? Place { get; set; }

    /// <summary>It has neither started nor ended.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>The earlier operations that share its write, oldest first.</summary>
    public List<Turn>? Replaced { get; set; }

    private object? Kind => kind;

    public bool Replaces(Turn earlier) => kind is not null && kind.Equals(earlier.Kind);
}
