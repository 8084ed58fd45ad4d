using Akka.Actor;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>Writes of whole sets, whatever their size: a set that is too large for one message travels in slices.</summary>
internal static class LargeSets
{
    /// <param name="batchBytes">Bound of one message; a larger slice travels alone.</param>
    /// <param name="timeout">Of each message.</param>
    /// <returns>One outcome for each item: refused if any of its slices was.</returns>
    public static async Task<WriteOutcome[]> WriteAsync(IActorRef replica, IReadOnlyList<WriteItem> items, int batchBytes, TimeSpan timeout)
    {
        var slices = new BatchQueue<(int Place, WriteItem Item)>(batchBytes);
        foreach (var (place, item) in items.Index())
            foreach (var set in SetSlices.Of(item.Set, RecordSizes.SliceBytes)) slices.Add((place, item with { Set = set }), RecordSizes.Of(item.Key, set));
        var outcomes = new WriteOutcome[items.Count];
        Array.Fill(outcomes, WriteOutcome.Synced);
        while (slices.Count > 0)
        {
            var batch = slices.Take();
            var answers = await replica.Ask<WriteAnswers>(new WriteBatch([.. batch.Select(s => s.Item)]), timeout);
            // An answer that does not fit the question does not prove that anything was stored.
            var fits = answers.Outcomes.Length == batch.Length;
            for (var i = 0; i < batch.Length; i++)
                outcomes[batch[i].Place] = outcomes[batch[i].Place].And(fits ? answers.Outcomes[i] : WriteOutcome.Refused);
        }
        return outcomes;
    }

    /// <summary>The outcome of two parts of one write.</summary>
    private static WriteOutcome And(this WriteOutcome one, WriteOutcome other) =>
        one == WriteOutcome.Refused || other == WriteOutcome.Refused ? WriteOutcome.Refused : one == other ? one : WriteOutcome.Stored;
}
