using System.Buffers.Text;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Tests;

/// <summary>
/// The weakest store that <see cref="IRecords"/> allows, in virtual time. Nothing repairs a failed write, so each read
/// sees it or not, for ever, unless a read has settled it. Pages may be short or empty, and are no snapshots.
/// </summary>
internal sealed class FlakyRecords(Random random) : IRecords
{
    private readonly PriorityQueue<TaskCompletionSource, TimeSpan> _timers = new();
    private readonly Dictionary<DynamoKey, List<Write>> _records = [];
    private readonly List<Write[]> _contexts = [];

    public Layout Layout { get; } = new("persistence");

    public TimeSpan Now { get; private set; }

    public long UtcTicks => DateTime.UnixEpoch.Ticks + Now.Ticks;

    public double Jitter => random.NextDouble();

    public double FailureRate { get; set; }

    /// <summary>The share of coordinators that settle reads, which those of 0.9.0 do not.</summary>
    public double SettledShare { get; set; } = 1;

    public bool HasShortPages { get; set; } = true;

    public int Requests { get; private set; }

    public int Writes { get; private set; }

    /// <summary>Selects puts that are acknowledged and not stored, given a key and whether it has that value.</summary>
    public Func<DynamoKey, bool, bool> Drops { get; set; } = (_, _) => false;

    /// <summary>The keys of the writes that a majority holds, in the order in which it got them.</summary>
    public List<DynamoKey> Changes { get; } = [];

    public List<string> Warnings { get; } = [];

    public IEnumerable<DynamoKey> Keys => _records.Keys.Where(key => Read(key).IsFound);

    public void Run(Func<Task> test)
    {
        var outer = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        var running = test();
        while (_timers.TryDequeue(out var timer, out var due))
        {
            Now = due;
            timer.SetResult();
        }
        SynchronizationContext.SetSynchronizationContext(outer);
        Assert.True(running.IsCompleted, "the test hangs");
        running.GetAwaiter().GetResult();
    }

    public Task PauseAsync(double ms)
    {
        var timer = new TaskCompletionSource();
        _timers.Enqueue(timer, Now + TimeSpan.FromMilliseconds(ms));
        return timer.Task;
    }

    public async Task PauseAsync(TimeSpan time, CancellationToken cancellation)
    {
        await PauseAsync(time.TotalMilliseconds);
        cancellation.ThrowIfCancellationRequested();
    }

    /// <summary>Copies some keys, as a node does for a backup.</summary>
    /// <returns>Puts the copies in place of those keys.</returns>
    public Action BackUp(Func<DynamoKey, bool> selects)
    {
        var copy = _records.Where(record => selects(record.Key)).ToDictionary(record => record.Key, record => record.Value.ToList());
        return () =>
        {
            foreach (var key in _records.Keys.Where(selects).ToArray()) _records.Remove(key);
            foreach (var (key, writes) in copy) _records[key] = [.. writes];
        };
    }

    public ulong NewProposer() => (ulong)random.NextInt64(1, long.MaxValue);

    public GetResult Peek(DynamoKey key) => Read(key);

    public Task<GetResult> GetAsync(DynamoKey key) => GetAsync(key, settles: false);

    public Task<GetResult> GetSettledAsync(DynamoKey key) => GetAsync(key, random.NextDouble() < SettledShare);

    public Task<PutResult> PutAsync(DynamoKey key, ReadOnlyMemory<byte> value, DynamoContext context, string? contentType = null) =>
        WriteAsync(key, value.ToArray(), context, contentType);

    public Task DeleteAsync(DynamoKey key, DynamoContext context) => WriteAsync(key, null, context, null);

    public async Task<QueryPage> QueryAsync(DynamoQuery query, string token)
    {
        Requests++;
        await TravelAsync();
        var (order, sign) = (StringComparer.Ordinal, query.Descending ? -1 : 1);
        var keys = _records.Keys.Where(key => key.Bytes.Span.SequenceEqual(query.Collection.Bytes.Span))
            .Select(key => (Key: key, Sort: $"{key.Sort}"))
            .Where(k => order.Compare(k.Sort, $"{query.From}") >= 0 && order.Compare(k.Sort, $"{query.To}") <= 0)
            .Where(k => token == "" || sign * order.Compare(k.Sort, token) > 0).ToList();
        keys.Sort((a, b) => sign * order.Compare(a.Sort, b.Sort));
        var size = Math.Min(query.Limit!.Value, HasShortPages ? random.Next(1, 20) : int.MaxValue);
        var (items, settles) = (new List<DynamoItem>(), random.NextDouble() < SettledShare);
        var listedAt = Changes.Count;
        foreach (var (key, _) in keys.Take(size))
        {
            if (random.Next(8) == 0) await TravelAsync();
            items.Add(new(key, Read(key, settles)));
        }
        await TravelAsync();
        return new([.. items.Where(item => item.Result.IsFound)], size < keys.Count ? keys[size - 1].Sort : null)
        {
            IsTorn = items.Exists(item => !item.Result.IsFound && Changes.IndexOf(item.Key, listedAt) >= 0),
        };
    }

    public Task BackOffAsync(int attempt) => PauseAsync(random.Next(10 << Math.Min(attempt, 5)));

    public void Warn(string message) => Warnings.Add(message);

    private Task TravelAsync() => PauseAsync(random.NextDouble() * (random.Next(25) == 0 ? 100 : 1));

    private async Task<GetResult> GetAsync(DynamoKey key, bool settles)
    {
        Requests++;
        await TravelAsync();
        var got = Read(key, settles);
        await TravelAsync();
        return got;
    }

    private async Task<PutResult> WriteAsync(DynamoKey key, byte[]? value, DynamoContext context, string? contentType)
    {
        Requests++;
        Writes++;
        var seen = context.IsNone ? [] : _contexts[BitConverter.ToInt32(Base64Url.DecodeFromChars($"{context}"))];
        var write = new Write(value, seen) { Metadata = new(contentType, null, null) };
        await TravelAsync();
        if (!_records.TryGetValue(key, out var writes)) _records[key] = writes = [];
        if (Drops(key, seen.Any(other => other.Value.AsSpan().SequenceEqual(value)))) return new(default, 2, []);
        writes.Add(write);
        await TravelAsync();
        if (random.NextDouble() < FailureRate) throw new DynamoQuorumException("one replica has the write", 2, 1);
        write.IsOnMajority = true;
        Changes.Add(key);
        writes.RemoveAll(seen.Contains);
        return new(default, 2, []);
    }

    private GetResult Read(DynamoKey key, bool settles = false)
    {
        Write[] seen = [.. _records.GetValueOrDefault(key, []).Where(w => w.IsOnMajority || random.Next(2) == 0)];
        Write[] replaced = [.. seen.SelectMany(write => write.Replaces).Where(_records.GetValueOrDefault(key, []).Contains)];
        if (settles && seen.Any(write => !write.IsOnMajority)) Changes.Add(key);
        foreach (var write in seen) write.IsOnMajority |= settles;
        _contexts.Add([.. seen.Union(replaced)]);
        Write[] live = [.. seen.Except(replaced).Where(write => write.Value is not null)];
        return new(
            [.. live.Select(write => write.Value!)],
            DynamoContext.Parse(Base64Url.EncodeToString(BitConverter.GetBytes(_contexts.Count - 1))), 2)
        {
            IsSettled = settles,
            Metadata = [.. live.Select(write => write.Metadata)],
        };
    }

    private sealed class Write(byte[]? value, Write[] replaces)
    {
        public byte[]? Value => value;

        public Write[] Replaces => replaces;

        public required ValueMetadata Metadata { get; init; }

        public bool IsOnMajority { get; set; }
    }
}
