using Dynamo.Client.Proxy;

namespace Dynamo.Client.Turns;

internal enum TurnState
{
    /// <summary>An earlier operation on the key has not ended.</summary>
    Queued,

    /// <summary>A later write runs in its place.</summary>
    Sharing,

    /// <summary>The round of the running update has it, and ends it or gives it back.</summary>
    Taken,

    Running,

    Ended,
}

/// <summary>One operation's place in a <see cref="KeyQueue"/>. Only that queue changes its state.</summary>
/// <param name="kind">Operations of an equal kind may share a write. Null: this one shares none.</param>
internal abstract class Turn(object? kind)
{
    private readonly TaskCompletionSource _wait = new();

    public LinkedListNode<Turn> Place => field ??= new(this);

    /// <summary>Null: the operation's caller does not block.</summary>
    public BlockedCaller? Caller { get; } = BlockedCaller.Current;

    public TurnState State { get; set; }

    /// <summary>Its number in the order of the key's calls, from 1.</summary>
    public long Number { get; set; }

    /// <summary>It was cancelled or has waited for too long while a round had it.</summary>
    public bool WantsToLeave { get; set; }

    /// <summary>An update builds on the value before it. Any other write makes an earlier one of its kind pointless.</summary>
    public virtual bool IsUpdate => false;

    public abstract bool HasOutcome { get; }

    /// <summary>Ends once the operation must run, or has left the queue.</summary>
    public Task Wait => _wait.Task;

    private object? Kind => kind;

    public bool SharesWith(Turn other) => kind is not null && other.GetType() == GetType() && kind.Equals(other.Kind);

    /// <summary>A blocked caller continues on its own thread, for the reason of <see cref="Call.TryPostToBlockedThread"/>.</summary>
    public void EndWait()
    {
        if (Caller?.TryPost(_wait.SetResult) != true) _wait.SetResult();
    }
}

/// <inheritdoc/>
internal class Turn<T>(object? kind) : Turn(kind)
    where T : class
{
    /// <summary>A completed task. Null: no write has settled the operation.</summary>
    public Task<DynamoResult<T>>? Outcome { get; set; }

    public override bool HasOutcome => Outcome is not null;
}
