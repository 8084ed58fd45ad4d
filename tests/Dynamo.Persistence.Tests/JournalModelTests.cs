using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;
using Dynamo.Tests.Checker;

namespace Dynamo.Persistence.Tests;

/// <summary>Writers, readers and deletions of one log on <see cref="FlakyRecords"/>, judged by the checker.</summary>
[Trait("Level", "Gate")]
public sealed class JournalModelTests
{
    [Fact]
    public void The_promise_holds() => Assert.Empty(Search(1, 150).Take(1));

    [Fact]
    [Trait("Level", "Soak")]
    public void The_promise_holds_for_many_seeds() => Assert.Empty(Search(1000, 10_000).Take(1));

    [Fact]
    public void The_promise_needs_the_tail_written_back() =>
        Assert.NotEmpty(Search(1, 1000, (key, isCopy) => isCopy && key.Sort != "head").Take(1));

    [Fact]
    [Trait("Level", "Soak")]
    public void The_promise_needs_the_head_written_back() =>
        Assert.NotEmpty(Search(1, 10_000, (key, isCopy) => isCopy && key.Sort == "head").Take(1));

    private static IEnumerable<string> Search(int first, int count, Func<DynamoKey, bool, bool>? drops = null) =>
        from seed in Enumerable.Range(first, count)
        from violation in new Run(new(seed)).Violations(drops)
        select $"seed {seed}: {violation}";

    private sealed class Run(Random random)
    {
        private readonly FlakyRecords _records = new(random)
        {
            FailureRate = random.Next(4) * 0.06,
            SettledShare = random.Next(3) / 2d,
        };

        private readonly JournalHistory _history = new("a", new());
        private readonly int _writers = random.Next(1, 3);

        // Half of the logs begin after a snapshot, just before the end of a segment.
        private readonly long _origin = random.Next(2) * (Layout.SegmentLength - 10);

        public IEnumerable<Violation> Violations(Func<DynamoKey, bool, bool>? drops)
        {
            _records.Drops = drops ?? _records.Drops;
            _records.Run(() => Task.WhenAll(
                [RepeatAsync(ReadAsync), .. Enumerable.Range(0, _writers).Select(_ => RepeatAsync(LiveAsync))]));
            _records.FailureRate = 0;
            _records.Run(() => SucceedsAsync(RecoverAsync(new(_records), 1)));
            return _history.Violations;
        }

        private async Task RepeatAsync(Func<Task> step)
        {
            while (_records.Now.TotalSeconds < 2) await SucceedsAsync(step());
        }

        private async Task<bool> SucceedsAsync(Task step)
        {
            try
            {
                await step;
                return true;
            }
            catch (Exception e)
            {
                _history.Require(e is DynamoException or WriterConflictException, () => $"fails: {e}");
                return false;
            }
        }

        private async Task ReadAsync()
        {
            await _records.PauseAsync(random.Next(100));
            var process = new Process(_records);
            var highest = await RecoverAsync(process, _origin + 1 + (random.Next(2) * random.Next(60)));
            if (random.Next(6) > 0) return;
            var to = highest - (random.Next(2) * random.Next(10));
            _history.Deleting(to);
            await process.DeleteAsync(to);
            _history.Deleted(to);
            await process.Purger.PurgeEventsAsync(process.Log, to);
        }

        private async Task<long> RecoverAsync(Process process, long from)
        {
            var (recovered, names) = (_history.BeginRecovery(from: from), new List<int>());
            var (highest, pages) = await process.ReplayAsync(from);
            foreach (var page in pages)
            {
                names.AddRange(page.Batches.SelectMany(batch => batch.Events.ToArray().Chunk(4))
                    .Select(bytes => BitConverter.ToInt32(bytes)).Where(name => _history.NumberOf(name) >= page.From));
            }
            recovered([], names, highest);
            return highest;
        }

        private async Task LiveAsync()
        {
            var process = new Process(_records);
            var used = Math.Max(_origin, await RecoverAsync(process, 1));
            while (true)
            {
                var (appends, sent) = (new List<Append>(), new List<int>());
                for (var i = random.Next(2) * random.Next(4); i >= 0; i--)
                {
                    var names = _history.Send(used + 1, random.Next(12) == 0 ? 40 : random.Next(1, 4));
                    byte[] events = random.Next(10) == 0 ? [] : [.. names.SelectMany(BitConverter.GetBytes)];
                    appends.Add(new(used + 1, used += names.Length, events));
                    if (events.Length > 0) sent.AddRange(names);
                }
                // The journal goes on with the write of an actor that has stopped.
                var writing = SucceedsAsync(process.Writers.AppendAsync("a", "w", appends, default));
                if (random.Next(4) == 0 || !await writing) return;
                sent.ForEach(_history.Acknowledged);
                await _records.PauseAsync(random.Next(2) * random.Next(60));
            }
        }
    }
}
