using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>A batch was stored, or failed; the actor that wrote it passes the reply on.</summary>
internal sealed record StoreDone(IActorRef ReplyTo, object Reply, ImmutableArray<Mutation> Mutations, Exception? Failure = null);

/// <summary>Shared by the storage replica and the hint buffer: turns batches from the wire into mutations, and outcomes into replies.</summary>
internal static class StoreBatches
{
    public static ImmutableArray<Mutation> Merges(WriteBatch batch) => ImmutableArray.CreateRange(
        batch.Items, Mutation (item) => new MergeIn(new RecordKey(item.Key, item.HintFor), item.Set, item.Conflicts));

    public static ImmutableArray<Mutation> Mints(MintBatch batch) =>
        ImmutableArray.CreateRange(batch.Items, Mutation (item) => item.Mint);

    public static long BytesOf(ImmutableArray<Mutation> mutations) => mutations.Sum(m => m.Bytes);

    /// <summary>The answers to a batch of merges, each with the write that a last-write-wins record kept in the place of a put.</summary>
    public static WriteAnswers Outcomes(IStorageEngine engine, WriteBatch batch, ImmutableArray<Applied> applied)
    {
        ImmutableArray<KeptWrite>.Builder? kept = null;
        for (var i = 0; i < applied.Length; i++)
        {
            // A repair or a hint carries a value of the past; only a put must not lose.
            if (batch.Items[i].Cause == WriteCause.Put && applied[i].KeptMs is { } keptMs)
                (kept ??= ImmutableArray.CreateBuilder<KeptWrite>()).Add(new KeptWrite(i, keptMs, applied[i].WasCovered));
        }
        var answers = Outcomes(engine, applied.Length);
        return kept is null ? answers : answers with { Kept = kept.ToImmutable() };
    }

    public static WriteAnswers Outcomes(IStorageEngine engine, int count) =>
        All(count, engine.IsSynced ? WriteOutcome.Synced : WriteOutcome.Stored);

    public static WriteAnswers All(int count, WriteOutcome outcome) => new([.. Enumerable.Repeat(outcome, count)]);

    /// <summary>
    /// Writes the batch and replies to the asker: in this turn if the engine completes synchronously (memory), otherwise through the actor's
    /// mailbox.
    /// </summary>
    /// <param name="spans">Ended when the store has answered.</param>
    /// <param name="named">See <see cref="IStorageEngine.WriteAsync"/>.</param>
    /// <returns>True if the write completed synchronously; otherwise a <see cref="StoreDone"/> follows.</returns>
    public static bool Run(
        IStorageEngine engine, ImmutableArray<Mutation> mutations, Func<ImmutableArray<Applied>, object> reply, Func<Exception, object> refusal,
        IActorRef self, IActorRef asker, BatchSpans? spans = null, Action<ImmutableArray<Applied>>? named = null)
    {
        var writing = engine.WriteAsync(mutations, named);
        if (writing.IsCompletedSuccessfully)
        {
            spans?.End(null);
            asker.Tell(reply(writing.GetAwaiter().GetResult()));
            return true;
        }
        if (spans is not null) writing.ContinueWith(done => spans.End(done.Exception?.GetBaseException()), TaskScheduler.Default);
        writing.PipeTo(
            self,
            success: applied => new StoreDone(asker, reply(applied), mutations),
            failure: e => new StoreDone(asker, refusal(e), mutations, e));
        return false;
    }
}
