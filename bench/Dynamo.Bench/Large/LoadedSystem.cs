using System.Collections.Concurrent;
using System.Data.Common;
using System.Diagnostics;
using dotnet_etcd;
using Dynamo.Bench.Rivals;
using Dynamo.Cli.Bench;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using StackExchange.Redis;

namespace Dynamo.Bench.Large;

internal sealed record DataSet(int Keys, int ValueBytes)
{
    /// <summary>Values are random bytes. Otherwise they compress to half.</summary>
    public bool IsIncompressible { get; init; }

    /// <summary>The size of a bulk job.</summary>
    public int Records { get; init; }

    public int RecordBytes { get; init; }

    // Scrambled, so that a store that sorts by key does not see the load as a sequence of appends.
    public static string KeyOf(int number) => $"key-{(uint)number * 2654435761:x8}";

    public byte[] NextValue()
    {
        var value = BenchValue.Next(ValueBytes);
        if (IsIncompressible) Random.Shared.NextBytes(value.AsSpan(0, ValueBytes / 2));
        return value;
    }
}

internal readonly record struct Throughput(long Operations, TimeSpan Time, TimeSpan NodeCpu, TimeSpan ClientCpu)
{
    public const string Heading = "Per second; µs of CPU each, nodes + client";

    public double PerSecond => Operations / Time.TotalSeconds;

    /// <summary>Microseconds per operation: nodes + client.</summary>
    public string Cpu => $"{NodeCpu.TotalMicroseconds / Operations:0} + {ClientCpu.TotalMicroseconds / Operations:0}";

    public static Throughput operator +(Throughput a, Throughput b) =>
        new(a.Operations + b.Operations, a.Time + b.Time, a.NodeCpu + b.NodeCpu, a.ClientCpu + b.ClientCpu);

    public override string ToString() => Operations == 0 ? "" : $"{PerSecond:N0}; {Cpu}";
}

/// <summary>
/// A cluster with a closed-loop load in this process. It has a client for the product and etcd. For a rival,
/// the caller passes operations that use a client of its own.
/// </summary>
internal sealed class LoadedSystem(Peer nodes, Build build, DataSet data, CancellationToken cancellation) : IAsyncDisposable
{
    private const int MaxTries = 100;
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxSettleTime = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan LongPause = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan ReconnectTime = TimeSpan.FromSeconds(4);

    private readonly Stopwatch _paused = new();
    private readonly ConcurrentDictionary<Type, (int Count, string First)> _retries = new();
    private DynamoClient? _dynamo;
    private EtcdClient? _etcd;

    public Peer Nodes => nodes;

    public Build Build => build;

    public DataSet Data => data;

    /// <summary>The number of keys loaded so far.</summary>
    public int Keys { get; private set; }

    public bool IsProduct => _dynamo is not null;

    public DynamoClient Dynamo => _dynamo!;

    public EtcdClient EtcdClient => _etcd!;

    public int InFlight { get; set; } = 64;

    /// <summary>The number of retries for each type of error, with the type's first message.</summary>
    public string Retries => _retries.IsEmpty ? "0"
        : string.Join("; ", _retries.Values.Select(retries => $"{retries.Count:N0}: {retries.First}"));

    /// <summary>Pages dirtied since the start, on average over the nodes.</summary>
    public long WrittenBytes => Average("io", "write_bytes:");

    public long AnonymousBytes => Average("status", "RssAnon:") << 10;

    public long PeakBytes => Average("status", "VmHWM:") << 10;

    /// <summary>The peak RSS of each node since its start.</summary>
    public IEnumerable<long> PeakBytesOfNodes => OfNodes("status", "VmHWM:").Select(kibibytes => kibibytes << 10);

    /// <summary>The size of the first node's data folder.</summary>
    public long FolderBytes => FilesOf(nodes.NodeIds[0]).Sum(file => file.Exists ? file.Length : 0);

    public static async Task<LoadedSystem> StartAsync(
        string name, Build build, DataSet data, CancellationToken cancellation)
    {
        var servers = await Peer.StartServersAsync(name, build, cancellation);
        var system = new LoadedSystem(servers, build, data, cancellation);
        var addresses = system.Nodes.Addresses;
        if (Peer.IsProduct(name))
            system._dynamo = await DynamoClient.ConnectAsync(
                new DynamoClientOptions { Contacts = [.. addresses.Select(NodeAddress.Parse)] }, cancellation);
        else if (name == Etcd.Name)
            system._etcd = Etcd.ClientOf(addresses.Select(int.Parse));
        return system;
    }

    /// <summary>etcd keeps running: it does no background work, and a pause would cost it an election.</summary>
    public void Pause()
    {
        if (_etcd is null) nodes.Pause();
        _paused.Restart();
    }

    /// <summary>After a long pause, nodes drop their connections and check that they are still members.</summary>
    public async Task ResumeAsync()
    {
        nodes.Resume();
        if (!IsProduct) return;
        if (_paused.Elapsed > LongPause) await Task.Delay(ReconnectTime, cancellation);
        // A commit that spanned the pause looks like a stalled disk, and its node refuses puts during the next commit.
        if (Keys > 0) await Dynamo.TryOverwriteAsync(DataSet.KeyOf(0), data.NextValue(), new(W: build.Nodes), cancellation);
    }

    /// <summary>Reads all files of the paused nodes, because some VMs reclaim idle page cache despite free memory.</summary>
    public void WarmPageCache() => Parallel.ForEach(nodes.NodeIds.SelectMany(FilesOf), file =>
    {
        try
        {
            using var bytes = file.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            bytes.CopyTo(Stream.Null);
        }
        catch (IOException)
        {
            // The file is locked or gone.
        }
    });

    /// <summary>Inserts keys until the system holds this many.</summary>
    public Task<Throughput> LoadAsync(int keys) => LoadAsync(keys, key => PutAsync(key, DynamoContext.None));

    /// <inheritdoc cref="LoadAsync(int)"/>
    public Task<Throughput> LoadAsync(int keys, Func<string, Task> insert)
    {
        var from = Keys;
        Keys = keys;
        return ForEachAsync(from, keys, insert);
    }

    /// <summary>Waits until flushes and compactions have ended, or a rival's nodes are nearly idle.</summary>
    /// <returns>Their time and CPU, for the phase that caused them.</returns>
    public async Task<Throughput> SettleAsync()
    {
        var (clock, cpu, tail) = (Stopwatch.StartNew(), nodes.CpuOfNodes(), default(Throughput));
        // All of a rival's CPU time counts, which includes its heartbeats and comes in ticks of 10 ms.
        var idleCpu = TimeSpan.FromMilliseconds(nodes.IsRival ? 30 : 1);
        for (var before = BackgroundCpu(); clock.Elapsed - tail.Time < QuietTime;)
        {
            if (clock.Elapsed > MaxSettleTime)
                throw new BenchException($"{nodes.Name} is still busy {MaxSettleTime.TotalMinutes} minutes after its load");
            await Task.Delay(QuietTime / 5, cancellation);
            var now = BackgroundCpu();
            if (now - before > idleCpu) tail = new(0, clock.Elapsed, nodes.CpuOfNodes() - cpu, default);
            before = now;
        }
        return tail;
    }

    /// <summary>The CPU time of the nodes' threads whose names begin like this.</summary>
    public TimeSpan CpuOfThreads(string name) => TimeSpan.FromMicroseconds(
        nodes.NodeIds.SelectMany(id => Directory.GetDirectories($"/proc/{id}/task")).Sum(thread =>
        {
            try
            {
                return File.ReadAllText($"{thread}/comm").StartsWith(name, StringComparison.Ordinal)
                    ? long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0]) / 1000 : 0;
            }
            catch (IOException)
            {
                // The thread has ended.
                return 0;
            }
        }));

    public async Task UpdateAsync(string key) => await PutAsync(key, await GetAsync(key));

    public async Task<DynamoContext> GetAsync(string key)
    {
        if (_etcd is not null)
        {
            var range = await _etcd.GetAsync(new RangeRequest { Key = ByteString.CopyFromUtf8(key) });
            if (range.Count > 0) return DynamoContext.None;
        }
        else if (await Dynamo.GetAsync(key) is { IsFound: true } got)
        {
            return got.Context;
        }
        throw new BenchException($"{nodes.Name}: {key} was put, and is not found");
    }

    /// <summary>Runs an operation once for each key of a range, 256 at a time.</summary>
    public Task<Throughput> ForEachAsync(int from, int to, Func<string, Task> operation) =>
        ForEachNumberAsync(from, to, key => operation(DataSet.KeyOf(key)));

    /// <summary>Runs an operation once for each number of a range, 256 at a time.</summary>
    public Task<Throughput> ForEachNumberAsync(int from, int to, Func<int, Task> operation) =>
        RunAsync(256, () => Interlocked.Increment(ref from) - 1 is var key && key < to ? key : null, operation);

    /// <summary>Runs an operation on uniformly chosen keys, <see cref="InFlight"/> at a time.</summary>
    public Task<Throughput> RunUntilAsync(Task end, Func<string, Task> operation) =>
        RunOnNumbersAsync(end, Keys, key => operation(DataSet.KeyOf(key)));

    /// <summary>Runs an operation on uniformly chosen numbers below a count, <see cref="InFlight"/> at a time.</summary>
    public Task<Throughput> RunOnNumbersAsync(Task end, int count, Func<int, Task> operation) =>
        RunAsync(InFlight, () => end.IsCompleted ? null : Random.Shared.Next(count), operation);

    public Task<Throughput> RunForAsync(TimeSpan time, Func<string, Task> operation) =>
        RunUntilAsync(Task.Delay(time, cancellation), operation);

    /// <summary>As <see cref="RunForAsync"/>, on keys that are chosen like those of YCSB's Zipfian workloads.</summary>
    public Task<Throughput> RunSkewedForAsync(TimeSpan time, Func<string, Task> operation)
    {
        var (end, chooser) = (Task.Delay(time, cancellation), new KeyChooser(Distribution.Zipfian, user: 0, users: 1));
        return RunAsync(InFlight, NextKey, key => operation(DataSet.KeyOf(key)));

        int? NextKey() => end.IsCompleted ? null : (int)chooser.Next(Random.Shared, Keys);
    }

    /// <summary>Measures the time and the CPU of a task that makes so many operations.</summary>
    public async Task<Throughput> TimeAsync(long operations, Func<Task> run)
    {
        var (nodeCpu, clientCpu, clock) = (nodes.CpuOfNodes(), Environment.CpuUsage.TotalTime, Stopwatch.StartNew());
        await run();
        return new(operations, clock.Elapsed, nodes.CpuOfNodes() - nodeCpu, Environment.CpuUsage.TotalTime - clientCpu);
    }

    public async ValueTask DisposeAsync()
    {
        nodes.Resume();
        _etcd?.Dispose();
        if (_dynamo is not null) await _dynamo.DisposeAsync();
        await nodes.DisposeAsync();
    }

    private static bool IsTransient(Exception error) => error
        is DynamoException or RpcException or HttpRequestException or DbException or RedisException or TimeoutException;

    private TimeSpan BackgroundCpu() => nodes.IsRival ? nodes.CpuOfNodes() : CpuOfThreads("rocksdb:");

    private FileInfo[] FilesOf(int process)
    {
        // A rival's node runs in its data folder.
        if (nodes.IsRival) return new DirectoryInfo($"/proc/{process}/cwd/").GetFiles("*", SearchOption.AllDirectories);
        var words = File.ReadAllText($"/proc/{process}/cmdline").Split('\0');
        var path = words[Array.FindIndex(words, word => word is "--data-dir" or "--config") + 1];
        var folder = IsProduct
            ? Path.Combine(Path.GetDirectoryName(path)!, "data", Path.GetFileNameWithoutExtension(path)) : path;
        return new DirectoryInfo(folder).GetFiles("*", SearchOption.AllDirectories);
    }

    public Task PutAsync(string key, DynamoContext context)
    {
        var value = data.NextValue();
        return _etcd is null
            ? Dynamo.PutAsync(key, value, context)
            : _etcd.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFrom(value) });
    }

    private async Task<Throughput> RunAsync(int inFlight, Func<int?> nextKey, Func<int, Task> operation)
    {
        var done = 0L;
        var timed = await TimeAsync(0, () => Task.WhenAll(Enumerable.Range(0, inFlight).Select(async _ =>
        {
            for (; nextKey() is { } key; Interlocked.Increment(ref done)) await RetryAsync(operation, key);
        })).WaitAsync(cancellation));
        return timed with { Operations = done };
    }

    private async Task RetryAsync(Func<int, Task> operation, int key)
    {
        for (var tries = 1; ; tries++)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                await operation(key);
                return;
            }
            catch (Exception e) when (IsTransient(e) && tries < MaxTries)
            {
                _retries.AddOrUpdate(e.GetType(), (1, e.Message), (_, known) => known with { Count = known.Count + 1 });
                await Task.Delay(TimeSpan.FromMilliseconds(10 * tries), cancellation);
            }
        }
    }

    private long Average(string file, string field) => (long)OfNodes(file, field).Average();

    private IEnumerable<long> OfNodes(string file, string field) => nodes.NodeIds.Select(id => long.Parse(
        File.ReadLines($"/proc/{id}/{file}").First(line => line.StartsWith(field, StringComparison.Ordinal))
            .Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1]));
}
