using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Client.Timing;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;
using Dynamo.Tests.Checker;

namespace Dynamo.Persistence.Tests;

/// <summary>Writers, dying sequencers and queries on <see cref="FlakyRecords"/>, judged by the checker.</summary>
[Trait("Level", "Gate")]
public sealed class SequencerModelTests
{
    [Fact]
    public void The_promise_holds() => Assert.Empty(Search(1, 6).Take(1));

    [Fact]
    [Trait("Level", "Soak")]
    public void The_promise_holds_for_many_seeds() => Assert.Empty(Search(100, 200).Take(1));

    [Fact]
    public void The_promise_needs_the_stored_progress() =>
        Assert.NotEmpty(Search(1, 20, key => key.Bytes.Span.StartsWith("progress "u8)).Take(1));

    [Fact]
    public void The_promise_needs_the_purgers_to_see_the_order() =>
        Assert.Contains(Enumerable.Range(1, 20), seed => new Run(new(seed)) { ChecksPointers = true }.Violations(null)
            .Any(violation => $"{violation}".Contains("has never got an offset", StringComparison.Ordinal)));

    private static IEnumerable<string> Search(int first, int count, Func<DynamoKey, bool>? drops = null) =>
        from seed in Enumerable.Range(first, count)
        from violation in new Run(new(seed)).Violations(drops)
        select $"seed {seed}: {violation}";

    private enum Purges
    {
        None,
        Held,
        OfOldRelease,
    }

    private sealed class Run
    {
        private static readonly TimeSpan PurgeDelay = TimeSpan.FromSeconds(1);

        private readonly Random _random;
        private readonly FlakyRecords _records;
        private readonly ModelFeed _feed;
        private readonly JournalHistory[] _histories;
        private readonly OrderWatcher _watcher;
        private readonly bool _hasSkew;
        private readonly OrderHistory _order;

        public Run(Random random)
        {
            _random = random;
            _records = new(random) { FailureRate = random.Next(3) * 0.02, SettledShare = random.Next(1, 3) / 2d };
            _feed = new(_records, random);
            _histories = [.. "abc".Select(id => new JournalHistory($"{id}", new()) { Now = () => _records.Now.TotalSeconds })];
            _watcher = new(_records);
            _hasSkew = random.Next(2) == 0;
            Purges = random.GetItems([Purges.None, Purges.Held, Purges.Held, Purges.OfOldRelease], 1)[0];
            _order = new(_histories, new()) { HasQuickPurges = Purges != Purges.None };
        }

        public Purges Purges { get; }

        /// <summary>Also beside purgers that ignore the order.</summary>
        public bool ChecksPointers { get; init; }

        private bool IsOver => _records.Now.TotalSeconds > 40;

        public IEnumerable<Violation> Violations(Func<DynamoKey, bool>? drops)
        {
            if (drops is not null) _records.Drops = (key, _) => drops(key);
            _records.Run(() => Task.WhenAll(
            [
                .. _histories.Append(_histories[0]).Select(history => RepeatAsync(() => LiveAsync(history))),
                RepeatAsync(SequenceAsync), RepeatAsync(SequenceAsync), RepeatAsync(() => QueryAsync(isWhole: false)),
                RepeatAsync(FollowAsync), Purges == Purges.Held ? RepeatAsync(PurgeAsync) : Task.CompletedTask,
            ]));
            _records.FailureRate = 0;
            _records.Run(async () =>
            {
                using var stop = new CancellationTokenSource();
                var standby = new Standby(_records, _feed, valueBytes: 1024).RunAsync(stop.Token);
                foreach (var history in _histories) await RecoverAsync(history, new(_records, history.Id));
                await QueryAsync(isWhole: true);
                if (Purges != Purges.OfOldRelease || ChecksPointers)
                {
                    var pointers = await new ModelSite(_records, _feed).PointersAsync();
                    _order.CheckPointers(pointers.Select(placed => (placed.Pointer.Id, placed.Pointer.SequenceNr)).ToHashSet());
                }
                if (!_hasSkew) _order.CheckCauses();
                stop.CancelInline();
                await standby;
            });
            return _order.Violations.Concat(_histories.SelectMany(history => history.Violations));
        }

        private static int NameOf(StoredEvent stored) => BitConverter.ToInt32(stored.Payload.Bytes);

        private async Task RepeatAsync(Func<Task> step)
        {
            while (!IsOver)
            {
                try
                {
                    await step();
                }
                catch (Exception e)
                {
                    _order.Require(e is DynamoException and not DynamoCursorExpiredException or WriterConflictException, () => $"{e}");
                }
            }
        }

        private async Task SequenceAsync()
        {
            using var stop = new CancellationTokenSource();
            var standby = new Standby(_records, _feed, valueBytes: 1024).RunAsync(stop.Token);
            await _records.PauseAsync(_random.Next(20_000));
            if (_random.Next(5) == 0) _feed.Id++;
            stop.CancelInline();
            await standby;
            // Both sequencers are often away at once, for longer than the purge delay.
            await _records.PauseAsync(_random.Next(2) * _random.Next(12_000));
        }

        private async Task PurgeAsync()
        {
            using var stop = new CancellationTokenSource();
            var purger = new Process(_records, purgeDelay: PurgeDelay, feed: _feed).Purger.RunAsync(stop.Token);
            await _records.PauseAsync(_random.Next(20_000));
            stop.CancelInline();
            await purger;
        }

        private async Task FollowAsync()
        {
            using var stop = new CancellationTokenSource();
            var query = QueryAsync(isWhole: false, TimeSpan.FromSeconds(0.3), stop.Token);
            await _records.PauseAsync(_random.Next(15_000));
            stop.CancelInline();
            try
            {
                await query;
            }
            catch (OperationCanceledException)
            {
                // A live query has no other end.
            }
        }

        private async Task QueryAsync(bool isWhole, TimeSpan? refresh = null, CancellationToken stop = default)
        {
            var after = isWhole ? 0 : _order.ByOffset.Keys.Prepend(0).ElementAt(_random.Next(_order.ByOffset.Count + 1));
            var tag = isWhole || _random.Next(2) == 0 ? null : "odd";
            var query = _order.Begin(after, stored => tag is null || stored.Name % 2 == 1);
            var events = new OrderQuery(
                _records, _watcher, tag, _ => IsOver && !isWhole ? new DynamoUnavailableException("over") : null);
            await foreach (var (placed, stored) in events.RunAsync(Offset.Sequence(after), refresh, stop))
                query.Delivered(placed.Offset, new(_histories.Single(history => history.Id == placed.Pointer.Id), NameOf(stored)));
            query.Completed();
            query.Warned(events.Skipped.Reported);
        }

        private async Task<long> RecoverAsync(JournalHistory history, Process process)
        {
            var recovered = history.BeginRecovery();
            var (highest, pages) = await process.ReplayAsync(from: 1);
            var names =
                from page in pages
                from stored in page.Batches.SelectMany(batch => EventList.Decode(batch.Events).Events)
                where stored.SequenceNr >= page.From
                select NameOf(stored);
            recovered([], [.. names], highest);
            return highest;
        }

        private async Task LiveAsync(JournalHistory history)
        {
            var process = new Process(_records, history.Id, PurgeDelay);
            var used = await RecoverAsync(history, process);
            // The writer's clock may be far off.
            var skew = (_hasSkew ? _random.Next(2) : 0) * _random.NextInt64(-TimeSpan.TicksPerHour, TimeSpan.TicksPerHour);
            while (!IsOver && _random.Next(8) > 0)
            {
                await _records.PauseAsync(_random.Next(1500));
                var (appends, sent) = (new List<Append>(), new List<int>());
                for (var i = _random.Next(3); i >= 0; i--)
                {
                    var names = history.Send(used + 1, _random.Next(20) == 0 ? 40 : _random.Next(1, 3));
                    int[] kept = _random.Next(8) == 0 ? [] : names;
                    StoredEvent[] events = [.. kept.Select(name => new StoredEvent(
                        history.NumberOf(name), _records.UtcTicks + skew, "", new(1, "", BitConverter.GetBytes(name)),
                        name % 2 == 1 ? ["odd"] : []))];
                    appends.Add(new(used + 1, used += names.Length, new EventList("w", events).Encode()));
                    sent.AddRange(kept);
                }
                await process.Writers.AppendAsync(history.Id, "w", Append.Pack(appends, _random.Next(2) * 1024), default);
                sent.ForEach(history.Acknowledged);
                if (_random.Next(6) > 0) continue;
                var to = used - _random.Next(3);
                history.Deleting(to);
                await process.DeleteAsync(to);
                if (Purges == Purges.OfOldRelease) await process.Purger.PurgeEventsAsync(process.Log, to);
            }
        }
    }
}
