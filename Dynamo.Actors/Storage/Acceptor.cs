using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>
/// The replica's part in the rounds of linearizable keys. Each vote passes through the replica's mailbox after its read or
/// commit, so that it is judged by a view that is at least as new. Only the replica's turns may touch it.
/// </summary>
/// <param name="answerBytes">Limit on the sets in one response.</param>
/// <param name="timeout">For reads from the disk.</param>
internal sealed class Acceptor(NodeId self, IStorageEngine engine, IActorRef replica, int answerBytes, TimeSpan timeout)
{
    public ClusterView View { get; set; } = new(self, ClusterState.Empty, []);

    /// <param name="nextReader">For records that are not in memory.</param>
    public void Begin(StepBatch batch, IActorRef sender, RecordReads reads, Func<IActorRef> nextReader)
    {
        if (batch.Steps is [{ Step: RoundStep.Read }, ..]) Read(batch, sender, reads, nextReader);
        else Store(batch, sender);
    }

    /// <returns>The response, and the outcome of the commit.</returns>
    public StoreDone Finish(Performed done)
    {
        var room = new ByteBudget(answerBytes);
        var votes = ImmutableArray.CreateBuilder<Vote>(done.Votes.Length);
        foreach (var (step, vote) in done.Batch.Steps.Zip(done.Votes))
        {
            if (!step.Basis.Admits(View, step.Key)) votes.Add(Vote.Abstention);
            else if (vote.Set is null || step.IsOwn || room.TryTake(RecordSizes.Of(step.Key, vote.Set))) votes.Add(vote);
            else votes.Add(Vote.Withheld);
        }
        return new StoreDone(done.Sender, new Votes(votes.MoveToImmutable()), done.Mutations);
    }

    private static Vote[] VotesOn(StepBatch batch, ReadAnswers response) =>
    [
        .. response.Answers.Select((answer, i) => answer switch
        {
            { Set: { } record } => batch.Steps[i].VoteWith(record),
            { IsFailed: false } when i > 0 => Vote.Withheld,
            // A record that does not fit as the first one would fit no response.
            _ => Vote.Abstention,
        }),
    ];

    private void Read(StepBatch batch, IActorRef sender, RecordReads reads, Func<IActorRef> nextReader)
    {
        var request = new ReadBatch(ImmutableArray.CreateRange(batch.Steps, step => new ReadItem(step.Key, null, false)));
        engine.NoteReads(request.Items.Length);
        var begun = reads.BeginInMemory(request);
        if (begun.IsComplete)
        {
            replica.Tell(new Performed(sender, batch, VotesOn(batch, reads.ResponseTo(begun)), []));
            return;
        }
        nextReader().Ask<ReadAnswers>(begun, timeout).PipeTo(
            replica,
            success: response => new Performed(sender, batch, VotesOn(batch, response), []),
            failure: _ => new Performed(sender, batch, [.. Votes.Abstaining(batch).All], []));
    }

    private void Store(StepBatch batch, IActorRef sender)
    {
        var refusals = ImmutableArray.CreateRange(batch.Steps, RefusalOf);
        var refused = new Votes(ImmutableArray.CreateRange(refusals, refusal => refusal ?? Vote.Abstention));
        int[] taken = [.. Enumerable.Range(0, batch.Steps.Length).Where(i => refusals[i] is null)];
        if (taken.Length == 0)
        {
            sender.Tell(refused);
            return;
        }
        ImmutableArray<Mutation> mutations = [.. taken.Select(i => new StoreStep(batch.Steps[i], batch.Deadline))];
        var (store, gapsBefore) = (engine.Store, engine.Gaps);
        engine.WriteAsync(mutations, batch.Notify is null ? null : Announce).PipeTo(
            replica,
            success: applied => new Performed(sender, batch, VotesAfter(applied), mutations),
            failure: e => new StoreDone(sender, refused, mutations, e));

        void Announce(ImmutableArray<Applied> applied) =>
            batch.Notify.Tell(new StepsApplied(batch, VotesAfter(applied)), ActorRefs.NoSender);

        // A replica with a gap merges the step, but may have lost an earlier promise or proposal.
        Vote[] VotesAfter(ImmutableArray<Applied> applied)
        {
            Vote[] votes = [.. refused.All];
            foreach (var (i, result) in taken.Zip(applied))
            {
                var token = batch.Steps[i].Key.Token;
                var isComplete = Completeness.Counts(gapsBefore, token) && Completeness.Counts(engine.Gaps, token);
                if (isComplete && engine.Store == store) votes[i] = batch.Steps[i].VoteAfter(result, store);
            }
            return votes;
        }
    }

    /// <returns>Null: the store takes the step.</returns>
    private Vote? RefusalOf(StepRequest step) => View.State.LinearizabilityOf(step.Key.Bucket) switch
    {
        // A full disk that took a put's promise and refused its proposal would leave the key open.
        Linearizability.On when step.StoresValue && engine.Space.Room >= DiskRoom.Full => Vote.Full,
        Linearizability.On => null,
        Linearizability.TurningOff when !step.StoresValue => null,
        _ => Vote.Abstention,
    };

    /// <summary>The steps have been read or stored. Sent to the replica, for <see cref="Finish"/>.</summary>
    /// <param name="Votes">Before the check of the view.</param>
    internal sealed record Performed(IActorRef Sender, StepBatch Batch, Vote[] Votes, ImmutableArray<Mutation> Mutations);
}
