using System.Buffers;
using System.Reflection;
using Dynamo.Caching;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Dynamo.Client.Sessions;
using Dynamo.Client.Typed;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Client.Tests.Rude;

/// <summary>
/// Uses a client as programs do: it reuses buffers, cancels at any moment, overlaps calls on one key, leaves tasks and
/// enumerations unfinished, and passes null and oversized arguments. The seed fixes the calls, but not their timing.
/// </summary>
internal sealed class RudeCaller(IDynamoClient client, int seed)
{
    public const string Bucket = "rude";

    /// <summary>This bucket and the linearizable one have <see cref="ExpiringKeys.BucketTtl"/>.</summary>
    public const string ExpiringBucket = "expiring";
    public const string LinearizableBucket = "linearizable";
    public const string Index = "term";
    private const int Rounds = 6;
    private const int ScenesPerRound = 10;
    private const int CallsPerRound = 60;

    // Each fits a message, and together they do not.
    private const int BurstRegisters = 64;
    private const int BurstRegisterBytes = 600 << 10;

    private static readonly string[] OrderedWrites = ["OverwriteAsync", "TryOverwriteAsync", "RemoveAsync", "SetAsync"];
    private readonly Random _random = new(seed);
    private readonly string _run = $"{seed}-{Guid.NewGuid():n}"[..16];
    private readonly DynamoBucket<byte[]> _bucket =
        client.Bucket(Bucket, new ReusingCodec(), ConflictResolver.Of<byte[]>(siblings => siblings[0]));

    private readonly IDistributedCache _cache = new ServiceCollection().AddSingleton(client).AddDynamoCache("cache")
        .BuildServiceProvider().GetRequiredService<IDistributedCache>();

    private readonly List<Scene> _scenes = [];
    private readonly List<RudeCall> _calls = [];

    private enum Use
    {
        AnyCall,
        OrderedWrites,
        Cache,
    }

    public IEnumerable<MethodInfo> Called => _calls.Select(call => call.Method);

    /// <param name="reader">Reads what the keys hold in the end.</param>
    /// <param name="hasBurst">Also sends many large updates at once.</param>
    public async Task<List<Finding>> RunAsync(IDynamoClient reader, bool hasBurst = false)
    {
        for (var round = 0; round < Rounds; round++)
        {
            var scenes = Enumerable.Range(0, ScenesPerRound).Select(_ => NewScene()).ToArray();
            for (var i = 0; i < CallsPerRound; i++) await CallAsync(scenes[_random.Next(scenes.Length)]);
            await Task.WhenAll(_calls.Select(call => call.Ended));
        }
        if (hasBurst) await BurstAsync();
        List<Finding> findings = [.. _calls.SelectMany(call => call.Judge())];
        foreach (var scene in _scenes)
        {
            foreach (var key in scene.Keys) findings.AddRange(key.Judge(await HeldAsync(reader, scene, key)));
        }
        return findings;
    }

    public Task<List<Finding>> UpdateExpiringKeysAsync(IDynamoClient reader) =>
        new ExpiringKeys(client, _random, _run).RunAsync(reader);

    public async Task<List<Finding>> CrowdOneKeyAsync(IDynamoClient reader)
    {
        var burst = new KeyBurst(client, _run);
        return [.. await burst.WriteAsync(reader), .. await burst.UpdateAsync(reader)];
    }

    private Scene NewScene()
    {
        var (use, name) = ((Use)_random.Next(3), $"{_run}-{_scenes.Count}");
        var hasItems = use != Use.Cache && _random.Next(2) == 0;
        DynamoKey[] keys = hasItems
            ? [new(name, Bucket) { Sort = "a" }, new(name, Bucket) { Sort = "b" }]
            : [new($"{name}a", Bucket), new($"{name}b", Bucket)];
        object[] receivers = use == Use.Cache ? [_cache] :
        [
            client, client.Session(), hasItems ? _bucket.Collection(name) : _bucket,
            client.DeclaredIndex(Bucket, Index), _bucket.DeclaredIndex(Index),
        ];
        _scenes.Add(new(use, [.. keys.Select(key => new KeyHistory(key))], receivers));
        return _scenes[^1];
    }

    private async Task CallAsync(Scene scene)
    {
        // Few calls take a stream, but each of them makes many writes.
        var isBulk = scene.Use == Use.AnyCall && _random.Next(8) == 0;
        var methods = PublicCalls.Drawn.Where(drawn => scene.Allows(drawn) && (!isBulk || drawn.Name == "WriteAllAsync")).ToArray();
        var method = methods[_random.Next(methods.Length)];
        var call = new RudeCall(method, isBad: _random.Next(8) == 0 && method.GetParameters().Any(Arguments.CanBeBad));
        var arguments = new Arguments(_random, call, scene.Keys);
        var (cancellation, wait) = (_random.Next(12), _random.Next(4));
        if (cancellation == 0) await call.Cancellation.CancelAsync();
        call.Start(scene.ReceiverOf(method)!, arguments.Draw, maxItems: _random.Next(8));
        _calls.Add(call);
        if (scene.Use != Use.AnyCall && OrderedWrites.Contains(method.Name)) scene.Keys[0].Ordered(call, arguments.Value);

        // A get takes about as long as the read before a write.
        if (cancellation is 1 or 2) await client.GetAsync(new DynamoKey("clock", Bucket));
        if (cancellation is 1 or 2 or 3) await call.Cancellation.CancelAsync();
        if (cancellation == 4) call.Cancellation.CancelAfter(1);
        if (wait == 0) await call.Ended;
    }

    private async Task BurstAsync()
    {
        var apply = typeof(IDynamoClient).GetMethod(nameof(IDynamoClient.ApplyAsync))!;
        var keys = Enumerable.Range(0, BurstRegisters).Select(i => new KeyHistory(new($"{_run}-burst-{i}", "burst"))).ToArray();
        var updates = keys.Select(key => DynamoUpdate.Assign(key.NewValue(BurstRegisterBytes))).ToArray();
        foreach (var (key, update) in keys.Zip(updates))
        {
            _calls.Add(new RudeCall(apply, isBad: false));
            _calls[^1].Start(client, () => [key.Key, update, null, CancellationToken.None], maxItems: 0);
        }
        _scenes.Add(new(Use.AnyCall, keys, []));
        await Task.WhenAll(_calls.Select(call => call.Ended));
    }

    private async Task<byte[][]> HeldAsync(IDynamoClient reader, Scene scene, KeyHistory key)
    {
        if (scene.Use == Use.Cache) return await _cache.GetAsync(key.Name) is { } cached ? [cached] : [];
        var got = await reader.GetAsync(key.Key, new RequestSettings(R: 3));
        var registers = got.Data.Cast<RegisterData>().Select(register => register.Value!.Value);
        return [.. got.Values.Concat(registers).Select(value => value.ToArray())];
    }

    /// <summary>Two keys, and the objects through which calls reach them.</summary>
    private sealed record Scene(Use Use, KeyHistory[] Keys, object[] Receivers)
    {
        public bool Allows(MethodInfo method) =>
            ReceiverOf(method) is not null && (Use != Use.OrderedWrites || OrderedWrites.Contains(method.Name));

        public object? ReceiverOf(MethodInfo method) =>
            Receivers.FirstOrDefault(PublicCalls.ReceiverOf(method)!.IsInstanceOfType);
    }

    private sealed class ReusingCodec : IDynamoCodec<byte[]>
    {
        [ThreadStatic]
        private static ArrayBufferWriter<byte>? t_buffer;

        public ReadOnlyMemory<byte> Encode(byte[] value)
        {
            t_buffer ??= new(64 << 10);
            t_buffer.ResetWrittenCount();
            t_buffer.Write(value);
            return t_buffer.WrittenMemory;
        }

        public byte[] Decode(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
    }
}
