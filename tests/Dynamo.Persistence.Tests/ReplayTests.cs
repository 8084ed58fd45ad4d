using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Tests;

public sealed class ReplayTests
{
    [Fact]
    public void Any_range_in_any_pages_yields_the_batches_that_each_next_writer_has_recovered()
    {
        for (var seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var (log, stored) = Draw(random);
            var from = random.NextInt64(log[^1].Last) + 1;
            var to = random.NextInt64(from, log[^1].Last + 1);
            var (chosen, replay) = (new List<Batch>(), new Replay([], [], [], from));
            foreach (var page in stored.OrderBy(batch => (batch.First, random.Next())).Chunk(random.Next(1, 9)))
            {
                replay = Replay.Of([.. replay.Undecided, .. page], replay.Next, Math.Min(to, page[^1].First - 1));
                chosen.AddRange(replay.Chosen);
                Assert.Empty(replay.Superseded.Intersect(log));
            }
            chosen.AddRange(Replay.Of(replay.Undecided, replay.Next, to).Chosen);
            Assert.True(log.Where(b => b.Last >= from && b.First <= to).SequenceEqual(chosen), $"seed {seed}");
        }
    }

    [Fact]
    public void A_replay_stops_at_a_hole() =>
        Assert.Equal(3, Replay.Of([new(1, 1, 2, 0, default), new(1, 4, 4, 3, default)], 1, 4).Next);

    // Each writer adds some batches to the log, and then some that the next writer does not see.
    private static (List<Batch> Log, List<Batch> Stored) Draw(Random random)
    {
        List<Batch> log = [new(1, 1, 1, 0, default)], stored = [.. log];
        for (var epoch = 1; epoch < 8; epoch++)
        {
            var (last, kept) = (log[^1].Last, random.Next(4));
            for (int i = 0, count = kept + random.Next(4); i < count; i++)
            {
                var batch = new Batch(epoch, last + 1, last += random.Next(1, 6), 0, default);
                if (i < kept) log.Add(batch);
                if (i < kept || random.Next(3) > 0) stored.Add(batch);
            }
        }
        return (log, stored);
    }
}
