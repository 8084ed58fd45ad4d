using System.Diagnostics;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Takes the answers to queued items.</summary>
internal interface IAsker
{
    /// <summary>A client may have to wait for this participant's answer.</summary>
    bool IsAwaited(int place);
}

/// <summary>The purpose of a queued item, which determines where its answer goes.</summary>
/// <param name="Asker">Usually a request, of which the item is a participant's part. Null: see <see cref="Mending"/>.</param>
/// <param name="Place">That of the participant.</param>
/// <param name="Span">Of the participant's part; null: nobody traces it.</param>
internal readonly record struct Purpose(IAsker? Asker, int Place = 0, Activity? Span = null)
{
    /// <summary>Read repair, or a hint kept beside the request: nobody waits for the answer.</summary>
    public static Purpose Mending => default;

    /// <summary>The items after the first that it stands for: those of the others in a <see cref="PutGroup"/>.</summary>
    public int Others { get; init; }

    /// <summary>For a purpose with <see cref="Others"/>: the leader.</summary>
    public PendingPut Leader => Asker as PendingPut ?? ((Incoming)Asker!).Put;

    /// <summary>A client may have to wait for the answer.</summary>
    public bool IsAwaited => Asker is { } asker && asker.IsAwaited(Place);

    /// <summary>The same purpose for one put of the group.</summary>
    public Purpose For(PendingPut member) => new(Asker is Incoming incoming ? incoming with { Put = member } : member, Place);

    public void Answered(bool isFailed)
    {
        if (Span is not null) TraceParent.End(Span, isFailed ? "timed out or rejected" : null);
    }

    /// <summary>A copy of a put for a node that will own the partition but does not serve it yet; counts in no quorum.</summary>
    public sealed record Incoming(PendingPut Put, NodeId Node) : IAsker
    {
        public bool IsAwaited(int place) => false;
    }

    /// <summary>The slices of a set that is too large for one message.</summary>
    /// <param name="of">The purpose of the whole set.</param>
    public sealed class Slices(Purpose of, int count) : IAsker
    {
        private int _left = count;
        private WriteOutcome _outcome = WriteOutcome.Synced;

        public Purpose Of => of;

        public bool IsAwaited(int place) => of.IsAwaited;

        /// <returns>The outcome of the whole set, once its last slice is answered.</returns>
        public WriteOutcome? Answered(WriteOutcome outcome)
        {
            _outcome = _outcome.And(outcome);
            return --_left == 0 ? _outcome : null;
        }
    }
}
