using Dynamo.Core.Ring;

namespace Dynamo.Core.Measurement;

/// <summary>
/// A node's busiest and largest keys of the last minute, in fixed memory. Each period counts its first requests exactly,
/// and then samples ever fewer. Thread-safe; times are on the monotonic clock.
/// </summary>
internal sealed class TopSketch
{
    private const int Periods = 6, PeriodSeconds = 10;
    private const int SumCapacity = 512, MaxCapacity = 128;

    // The sampling interval grows by one after so many requests.
    private const int RequestsPerStep = 512, MaxInterval = 64;

    // Always counted: a sampled one would stand for megabytes that were never sent.
    private const int LargeBytes = 16 << 10;

    private readonly Lock _lock = new();

    // The current period is one more, so that the whole last minute is covered.
    private readonly Period?[] _periods = new Period[Periods + 1];

    /// <param name="bytes">Of the values in the request and its response.</param>
    /// <param name="recordBytes">Of all values that the key holds; 0: unknown.</param>
    public void AddRequest(StorageKey key, long bytes, long recordBytes, int siblings, TimeSpan now)
    {
        var period = PeriodAt(now);
        var weight = bytes >= LargeBytes ? 1 : period.NextWeight();
        if (siblings < 2) siblings = 0;
        // Floors only rise, so reading an outdated one merely takes the lock.
        if (weight == 0 && recordBytes <= period.Sizes.Floor && siblings <= period.Siblings.Floor) return;
        lock (_lock)
        {
            period.Sizes.Raise(key, recordBytes);
            period.Siblings.Raise(key, siblings);
            if (weight == 0) return;
            period.Requests.Add(key, weight);
            period.Bytes.Add(key, weight * bytes);
            period.Buckets.Add(key.Bucket, weight);
        }
    }

    public void AddCaller(string credential, int requests, int refused, TimeSpan now)
    {
        var period = PeriodAt(now);
        lock (_lock)
        {
            period.Credentials.Add(credential, requests);
            period.Refusals.Add(credential, refused);
        }
    }

    public TopLists Read(TimeSpan now)
    {
        TopLists[] parts;
        lock (_lock)
            parts = [.. from period in _periods where period?.Number >= NumberAt(now) - Periods select period.ToLists()];
        return TopLists.Merge(parts, TopLists.MaxRows);
    }

    private static long NumberAt(TimeSpan now) => now.Ticks / (PeriodSeconds * TimeSpan.TicksPerSecond);

    private Period PeriodAt(TimeSpan now)
    {
        var number = NumberAt(now);
        ref var slot = ref _periods[number % (Periods + 1)];
        if (Volatile.Read(ref slot) is { } current && current.Number >= number) return current;
        lock (_lock) return slot?.Number >= number ? slot : slot = new Period(number);
    }

    private sealed class Period(long number)
    {
        private uint _seen;

        public long Number => number;

        public Ranking<StorageKey> Requests { get; } = new(SumCapacity);

        public Ranking<StorageKey> Bytes { get; } = new(SumCapacity);

        public Ranking<StorageKey> Sizes { get; } = new(MaxCapacity);

        public Ranking<StorageKey> Siblings { get; } = new(MaxCapacity);

        public Ranking<string> Buckets { get; } = new(SumCapacity);

        public Ranking<string> Credentials { get; } = new(SumCapacity);

        public Ranking<string> Refusals { get; } = new(SumCapacity);

        /// <returns>The number of requests that the next one stands for; 0: it is not sampled.</returns>
        public uint NextWeight()
        {
            var seen = Interlocked.Increment(ref _seen);
            var interval = Math.Min(1 + (seen / RequestsPerStep), MaxInterval);
            // Hashed, because every nth request of a periodic workload would always be the same key.
            var hash = (seen + ((ulong)number << 32)) * 0x9E3779B97F4A7C15;
            hash = (hash ^ (hash >> 32)) * 0x9E3779B97F4A7C15;
            return Math.BigMul(hash, interval, out _) == 0 ? interval : 0;
        }

        public TopLists ToLists() => new(
            [.. Requests.Items], [.. Bytes.Items], [.. Sizes.Items], [.. Siblings.Items],
            [.. Buckets.Items], [.. Credentials.Items], [.. Refusals.Items]);
    }
}
