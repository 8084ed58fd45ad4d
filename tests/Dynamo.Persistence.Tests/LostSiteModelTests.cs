using System.IO.Hashing;
using System.Text;
using Akka.Persistence;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;
using Dynamo.Persistence.Store;
using Dynamo.Tests.Checker;

namespace Dynamo.Persistence.Tests;

/// <summary>
/// A site lacks the last writes of random keys: events, snapshots, heads, progress and the order. The actors are repaired,
/// by calls that may fail, and go on. The checker judges their recoveries and the offsets.
/// </summary>
public sealed class LostSiteModelTests
{
    [Fact]
    public void The_promise_holds() => Assert.Empty(Search(1, 12).Take(1));

    [Fact]
    [Trait("Level", "Soak")]
    public void The_promise_holds_for_many_seeds() => Assert.Empty(Search(100, 500).Take(1));

    [Fact]
    public void A_repeated_repair_stores_the_note_that_a_failed_one_left_on_a_minority() => Assert.Empty(Search(292, 1));

    [Theory]
    [InlineData(352)]
    [InlineData(356)]
    public void A_note_that_is_ahead_of_its_head_gives_no_event_a_second_offset(int seed) => Assert.Empty(Search(seed, 1));

    [Fact]
    public void A_standby_takes_over_although_its_reads_alternate_between_two_heartbeats() => Assert.Empty(Search(401, 1));

    [Fact]
    public void Reads_that_alternate_between_old_heartbeats_hide_no_stall()
    {
        var records = new FlakyRecords(new(1));
        var lag = new SequencerLag(records);
        records.Run(async () =>
        {
            for (var second = 0; second < 40; second++)
            {
                lag.Observe(new SequencerHeartbeat { Beat = 5 + (second % 2), Covered = 4 });
                await records.PauseAsync(1000);
            }
        });
        Assert.True(lag.Value > SequencerLag.MaxHealthy);
    }

    [Fact]
    public void The_promise_needs_the_cuts() => Assert.NotEmpty(Search(1, 20, key => ModelSite.IsIn(key, "cuts")).Take(1));

    [Fact]
    public void The_promise_needs_the_batches_of_the_repair() =>
        Assert.NotEmpty(Search(1, 20, key => ModelSite.IsIn(key, "events") && ModelSite.FirstOf(key) > 0).Take(1));

    private static IEnumerable<string> Search(int first, int count, Func<DynamoKey, bool>? drops = null) =>
        from seed in Enumerable.Range(first, count)
        from violation in new Run(new(seed)).Violations(drops)
        select $"seed {seed}: {violation}";

    private sealed class Run
    {
        private readonly Random _random;
        private readonly FlakyRecords _records;
        private readonly ModelFeed _feed;
        private readonly ModelSite _site;
        private readonly JournalHistory[] _histories = [new("a", new()), new("b", new()), new("c", new())];
        private readonly OrderHistory _order;

        // The last sequence number of each batch that was written.
        private readonly Dictionary<(string Id, long First), long> _batches = [];

        public Run(Random random)
        {
            _random = random;
            _records = new(random) { SettledShare = random.Next(1, 3) / 2d };
            _feed = new(_records, random);
            _site = new(_records, _feed);
            _order = new(_histories, new()) { HasQuickPurges = random.Next(2) == 0 };
        }

        public IEnumerable<Violation> Violations(Func<DynamoKey, bool>? dropsInRepair)
        {
            _records.Run(async () =>
            {
                try
                {
                    await RunAsync(dropsInRepair ?? (_ => false));
                }
                catch (Exception e) when (e is InvalidDataException or DynamoException or WriterConflictException)
                {
                    _order.Require(false, () => $"{e}");
                }
            });
            return _order.Violations.Concat(_histories.SelectMany(history => history.Violations));
        }

        private static int NameOf(StoredEvent stored) => BitConverter.ToInt32(stored.Payload.Bytes);

        private async Task RunAsync(Func<DynamoKey, bool> dropsInRepair)
        {
            var (salt, share) = (_random.Next(), _random.Next(1, 5) / 10d);
            var lose = () => { };
            await _site.WithSequencerAsync(async () =>
            {
                await LiveAsync(purges: false);
                await QueryAsync(0);
                lose = _records.BackUp(key => IsBehind(key, salt, share));
                await LiveAsync(purges: false);
                await QueryAsync(0);
                await LiveAsync(_order.HasQuickPurges);
                await QueryAsync(0);
                await _records.PauseAsync(_random.Next(6000));
            });
            long[] offsets = [.. _order.ByOffset.Keys];
            await LoseAsync(lose);

            _records.Drops = (key, _) => dropsInRepair(key);
            if (_random.Next(2) == 0) await _site.WithSequencerAsync(() => _records.PauseAsync(12_000));
            await _site.WithSequencerAsync(async () =>
            {
                foreach (var history in _histories) await RepairAsync(history);
                await QueryAsync(0);
                await LiveAsync(purges: false);
                await QueryAsync(0);
                foreach (var offset in _random.GetItems(offsets, 6)) await ResumeAsync(offset);
                foreach (var history in _histories) await RecoverAsync(history, new(_records, history.Id));
            });
        }

        private static bool IsBehind(DynamoKey key, int salt, double share) =>
            XxHash3.HashToUInt64([.. key.Bytes.Span, .. Encoding.UTF8.GetBytes($"{key.Sort}")], salt) < share * ulong.MaxValue;

        private async Task LoseAsync(Action lose)
        {
            var pointers = await _site.PointersAsync();
            DynamoKey[] before = [.. _records.Keys];
            lose();
            _feed.Id++;
            var hole = before.Except(_records.Keys).Where(key => ModelSite.IsIn(key, "order ")).Min(ModelSite.FirstOf);
            _order.LostFrom(hole is { } position ? pointers[(int)position - 1].Offset : long.MaxValue);
            foreach (var history in _histories)
            {
                var log = new EventLog(_records, history.Id);
                var head = (await log.GetHeadAsync()).Head;
                var (note, _) = await log.GetNoteAsync(head);
                history.Lost(1, note.IntactAfter(head));
                var kept = _records.Keys.Where(key => ModelSite.IsIn(key, $"events 0 {history.Id}")).Select(ModelSite.FirstOf).ToHashSet();
                foreach (var ((_, first), last) in _batches.Where(batch => batch.Key.Id == history.Id && !kept.Contains(batch.Key.First)))
                    history.Lost(first, last);
            }
        }

        private async Task RepairAsync(JournalHistory history)
        {
            var process = new Process(_records, history.Id);
            var snapshot = (await process.Snapshots.LoadAsync(history.Id, SnapshotSelectionCriteria.Latest))?.Name.SequenceNr ?? 0;
            var plan = await new LogRepair(process.Log, () => Task.FromResult(snapshot)).PlanAsync();
            history.Repaired(Math.Max(snapshot, plan.KeptTo), plan.Highest, snapshot);
            history.Lost(plan.Highest + 1, long.MaxValue);
            _records.FailureRate = _random.Next(2) * 0.15;
            while (true)
            {
                try
                {
                    var repair = new LogRepair(process.Log, () => Task.FromResult(snapshot));
                    await repair.RunAsync();
                    if (repair.NeedsNewGeneration) await new EventOrder(_records).RequestGenerationAsync();
                    break;
                }
                catch (Exception e) when (e is DynamoQuorumException or WriterConflictException)
                {
                    // The operator repeats the call.
                }
            }
            _records.FailureRate = 0;
            await RecoverAsync(history, process);
        }

        private async Task ResumeAsync(long offset)
        {
            try
            {
                await QueryAsync(offset);
                _order.CheckResumed(offset, isRefused: false);
            }
            catch (DynamoCursorExpiredException)
            {
                _order.CheckResumed(offset, isRefused: true);
            }
        }

        private async Task QueryAsync(long after)
        {
            var (query, run) = (_order.Begin(after, _ => true), _site.Query());
            await foreach (var (placed, stored) in run.RunAsync(Offset.Sequence(after), refresh: null))
                query.Delivered(placed.Offset, new(_histories.Single(history => history.Id == placed.Pointer.Id), NameOf(stored)));
            query.Completed();
            query.Warned(run.Skipped.Reported);
        }

        private static async Task<(long Highest, List<int> State)> RecoverAsync(JournalHistory history, Process process)
        {
            var recovered = history.BeginRecovery(loadsSnapshot: true);
            var snapshot = await process.Snapshots.LoadAsync(history.Id, SnapshotSelectionCriteria.Latest);
            var after = snapshot?.Name.SequenceNr ?? 0;
            int[] saved = [.. (snapshot?.Payload.Bytes ?? []).Chunk(4).Select(bytes => BitConverter.ToInt32(bytes))];
            var recovery = new ActorRecovery(process.Log, process.Snapshots, SnapshotSelectionCriteria.Latest);
            var highest = (await recovery.ConfirmAsync(after)).Highest;
            List<int> replayed = [];
            await foreach (var (page, to) in recovery.ReplayAsync(after + 1, highest))
            {
                replayed.AddRange(page.Batches.SelectMany(batch => EventList.Decode(batch.Events).Events)
                    .Where(stored => stored.SequenceNr >= page.From && stored.SequenceNr <= to).Select(NameOf));
            }
            recovered(saved, replayed, Math.Max(after, highest));
            return (Math.Max(after, highest), [.. saved, .. replayed]);
        }

        private Task LiveAsync(bool purges) => Task.WhenAll(_histories.Select(history => LiveAsync(history, purges)));

        private async Task LiveAsync(JournalHistory history, bool purges)
        {
            var process = new Process(_records, history.Id);
            var (used, state) = await RecoverAsync(history, process);
            for (var left = _random.Next(2, 8); left > 0; left--)
            {
                await _records.PauseAsync(_random.Next(400));
                var names = history.Send(used + 1, _random.Next(10) == 0 ? 20 : _random.Next(1, 3));
                StoredEvent[] events = [.. names.Select(name =>
                    new StoredEvent(history.NumberOf(name), _records.UtcTicks, "", new(1, "", BitConverter.GetBytes(name)), []))];
                var append = new Append(used + 1, used += names.Length, new EventList("w", events).Encode());
                await process.Writers.AppendAsync(history.Id, "w", [append], default);
                _batches[(history.Id, append.First)] = append.Last;
                Array.ForEach(names, history.Acknowledged);
                state.AddRange(names);
                if (_random.Next(5) > 0) continue;

                var payload = new Payload(1, "", [.. state.SelectMany(BitConverter.GetBytes)]);
                await process.Snapshots.SaveAsync(history.Id, new(used, _records.UtcTicks), payload, default);
                history.SnapshotSaved(used);
                if (_random.Next(2) == 0) continue;
                history.Deleting(used);
                await process.DeleteAsync(used);
                if (purges) await process.Purger.PurgeEventsAsync(process.Log, used);
            }
        }
    }
}
