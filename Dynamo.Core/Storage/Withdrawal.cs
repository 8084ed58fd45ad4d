using Dynamo.Core.Versioning;

namespace Dynamo.Core.Storage;

/// <summary>Decides the race for a queued write: the store applies it, or its coordinator withdraws it. Thread-safe.</summary>
internal sealed class Withdrawal
{
    private const int Open = 0, Taken = 1, Withdrawn = 2;
    private int _state;

    public bool IsOpen => Volatile.Read(ref _state) == Open;

    /// <summary>Repeatable, because a store may apply a mutation again.</summary>
    public bool TryTake() => Interlocked.CompareExchange(ref _state, Taken, Open) != Withdrawn;

    /// <returns>True: the store has not applied the write, and never will.</returns>
    public bool TryWithdraw() => Interlocked.CompareExchange(ref _state, Withdrawn, Open) != Taken;
}

/// <summary>Changes no record, but advances the store's sequence, so that it takes as long as a commit does.</summary>
internal sealed record ProbeCommit(RecordKey Key) : Mutation(Key)
{
    public override Applied Apply(Record current, MintingStore store)
    {
        store.NextSequence();
        return new Applied(Key, current, current);
    }
}
