namespace Dynamo.Client;

internal enum TurnState
{
    /// <summary>An earlier operation on the key has not ended.</summary>
    Queued,

    /// <summary>A later write runs in its place.</summary>
    Sharing,

    Running,

    Ended,
}

/// <summary>One operation's place in a <see cref="KeyQueue"/>.</summary>
internal abstract class Turn
{
    protected Turn() => Place = new(this);

    public LinkedListNode<Turn> Place { get; }

    /// <summary>Only its queue changes it.</summary>
    public TurnState State { get; set; }

    /// <summary>Whether this write makes the earlier one pointless.</summary>
    public abstract bool Replaces(Turn earlier);

    /// <summary>Lets an operation run that has waited.</summary>
    public abstract void Start();
}

/// <summary>A turn, and the wait of its caller.</summary>
/// <param name="kind">Neighbours of an equal kind share one write. Null: the operation shares none.</param>
internal sealed class Turn<T>(object? kind) : Turn
{
    private readonly TaskCompletionSource<Task<T>?> _wait = new();

    /// <summary>Gives the outcome of an operation that has ended without running, or null once it must run.</summary>
    public Task<Task<T>?> Wait => _wait.Task;

    private object? Kind => kind;

    public override bool Replaces(Turn earlier) => kind is not null && earlier is Turn<T> other && kind.Equals(other.Kind);

    public override void Start() => _wait.SetResult(null);

    public void EndWith(Task<T> outcome) => _wait.SetResult(outcome);
}
