using Dynamo.Core.Storage;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Tests;

public sealed class TreeJournalTests
{
    [Fact]
    public async Task A_checkpoint_is_written_in_small_commits_and_an_interrupted_one_leaves_the_former()
    {
        using var rows = new MemoryBackend();
        var open = new Transaction(rows, null, new StoreOptions("test", new("c", "n1"), () => default));
        var (random, saved) = (new Random(1), Array.Empty<byte>());
        (int Bytes, int Commits)[] attempts =
            [(2_500_000, 3), (3_500_000, 2), (2 << 20, 2), (2_500_000, 2), (10, 1), (2_500_000, 3)];
        foreach (var (bytes, commits) in attempts)
        {
            var (trees, left) = (new byte[bytes], commits);
            random.NextBytes(trees);
            await TreeJournal.SaveAsync(new TreeCheckpoint(7, trees), work => left-- > 0 ? Commit(work) : Task.CompletedTask);

            if (left == 0) saved = trees;
            Assert.True(TreeJournal.Load(rows)!.Trees.Span.SequenceEqual(saved));
        }

        Task Commit(Action<Transaction> work)
        {
            open.Begin(open.State);
            work(open);
            Assert.InRange(open.Batch.Values.Length, 0, 1_100_000);
            rows.Write(open.Batch, sync: true);
            return Task.CompletedTask;
        }
    }
}
