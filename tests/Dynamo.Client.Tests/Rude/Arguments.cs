using System.Reflection;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Microsoft.Extensions.Caching.Distributed;

namespace Dynamo.Client.Tests.Rude;

/// <summary>Draws the arguments of one call by their types.</summary>
/// <param name="random">The seed's.</param>
/// <param name="call">The call.</param>
/// <param name="keys">The call is about the first key, unless it takes many.</param>
internal sealed class Arguments(Random random, RudeCall call, KeyHistory[] keys)
{
    // More than a message holds. It is never written to, so all calls share it.
    private static readonly byte[] Huge = new byte[17 << 20];
    private static readonly DynamoContext HugeContext = new(Huge);
    private static readonly DynamoUpdate HugeRegister = DynamoUpdate.Assign(Huge);
    private static readonly string LongText = new('A', 1 << 20);
    private static readonly int[] Paddings = [0, 0, 0, 100, 5 << 10, 40 << 10];

    private static readonly Dictionary<Type, Func<Arguments, object?>> Good = new()
    {
        [typeof(DynamoKey)] = a => a.First.Key,
        [typeof(DynamoSortKey)] = a => a.First.Key.Sort!.Value,
        [typeof(byte[])] = a => a.Value = a.Reused(a.NewValue(a.First)),
        [typeof(DynamoContext)] = _ => DynamoContext.None,
        [typeof(DynamoUpdate)] = a => DynamoUpdate.Assign(a.Reused(a.NewValue(a.First))),
        [typeof(RequestSettings)] = a => a.Pick(null, null, new RequestSettings(W: 3)),
        [typeof(CancellationToken)] = a => a.Token,
        [typeof(DynamoQuery)] = a => new DynamoQuery(a.First.Key with { Sort = null }),
        [typeof(DynamoWatch)] = a => new DynamoWatch(a.First.Key.Bucket) { From = DynamoWatch.Now, UntilCaughtUp = true },
        [typeof(IndexQuery)] = _ => new IndexQuery("term"),
        [typeof(DistributedCacheEntryOptions)] = a => new DistributedCacheEntryOptions
        {
            SlidingExpiration = a.Pick<TimeSpan?>(null, TimeSpan.FromHours(1)),
        },
        [typeof(Func<byte[], bool>)] = _ => (byte[] _) => true,
        [typeof(Func<byte[], byte[]>)] = a => Returning(a.Reused(a.NewValue(a.First))),
        [typeof(IEnumerable<DynamoKey>)] = a => a.Many(key => key.Key),
        [typeof(IEnumerable<string>)] = a => a.Many(key => key.Name),
        [typeof(IEnumerable<DynamoSortKey>)] = a => a.Many(key => key.Key.Sort!.Value),
        [typeof(IEnumerable<KeyValuePair<string, byte[]>>)] = a => a.Entries(key => key.Name),
        [typeof(IEnumerable<KeyValuePair<DynamoSortKey, byte[]>>)] = a => a.Entries(key => key.Key.Sort!.Value),
        [typeof(IAsyncEnumerable<KeyValuePair<string, byte[]>>)] = a => a.Entries(key => key.Name).ToAsyncEnumerable(),
        [typeof(IAsyncEnumerable<KeyValuePair<DynamoSortKey, byte[]>>)] =
            a => a.Entries(key => key.Key.Sort!.Value).ToAsyncEnumerable(),
        [typeof(IEnumerable<BulkWrite>)] = a => a.Entries(key => key.Key)
            .Select(entry => BulkWrite.Overwrite(entry.Key, entry.Value)),
        [typeof(IAsyncEnumerable<BulkWrite>)] = a => a.Entries(key => key.Key)
            .Select(entry => BulkWrite.Overwrite(entry.Key, entry.Value)).ToAsyncEnumerable(),
    };

    private static readonly Dictionary<string, Func<Arguments, object?>> GoodByName = new()
    {
        ["String key"] = a => a.First.Name,
        ["String bucket"] = a => a.First.Key.Bucket,
        ["String index"] = _ => RudeCaller.Index,
        ["String prefix"] = a => a.First.Name,
        ["String token"] = _ => "",
        ["String from"] = _ => DynamoWatch.Now,
        ["Boolean untilCaughtUp"] = _ => true,
        ["ReadOnlyMemory`1 prefix"] = a => (ReadOnlyMemory<byte>)a.Reused(a.First.Key.Bytes.ToArray()),
        ["ReadOnlyMemory`1 value"] = a => (ReadOnlyMemory<byte>)(a.Value = a.Reused(a.NewValue(a.First))),
    };

    private static readonly Dictionary<Type, Func<Arguments, object?>> Oversized = new()
    {
        [typeof(DynamoKey)] = a => new DynamoKey(LongText, a.First.Key.Bucket),
        [typeof(DynamoSortKey)] = _ => new DynamoSortKey(Huge),
        [typeof(byte[])] = a => a.Pick(null, Huge),
        [typeof(ReadOnlyMemory<byte>)] = _ => (ReadOnlyMemory<byte>)Huge,
        [typeof(DynamoContext)] = _ => HugeContext,
        [typeof(DynamoQuery)] = a => a.Pick(null, new DynamoQuery(a.First.Key with { Sort = null }) { From = LongText }),
        [typeof(DynamoUpdate)] = a => a.Pick<Func<DynamoUpdate?>>(
            () => null,
            () => HugeRegister,
            () => DynamoUpdate.Map([new(null!, DynamoUpdate.Increment())]),
            () => DynamoUpdate.Map([new("field", null!)]),
            () => DynamoUpdate.Map([], [new DynamoField("field", default)]))(),
    };

    /// <summary>The value that the call writes, as it was given. Null: it takes none.</summary>
    public byte[]? Value
    {
        get;
        private set => field = value?.ToArray();
    }

    private KeyHistory First => keys[0];

    private CancellationToken Token => call.Cancellation.Token;

    public static bool CanDraw(ParameterInfo parameter) =>
        IsReceiver(parameter) || parameter.HasDefaultValue || GoodOf(parameter) is not null;

    public static bool CanBeBad(ParameterInfo parameter) => !IsReceiver(parameter)
        && (Oversized.ContainsKey(parameter.ParameterType) || (!parameter.ParameterType.IsValueType && !parameter.HasDefaultValue));

    public object?[] Draw()
    {
        var parameters = call.Method.GetParameters().Where(parameter => !IsReceiver(parameter)).ToArray();
        var bad = call.IsBad ? Pick([.. parameters.Where(CanBeBad)]) : null;
        return [.. parameters.Select(parameter => parameter == bad
            ? Oversized.GetValueOrDefault(parameter.ParameterType)?.Invoke(this)
            : GoodOf(parameter) is { } draw ? draw(this) : parameter.DefaultValue)];
    }

    private static bool IsReceiver(ParameterInfo parameter) => parameter is { Position: 0, Member: MethodInfo { IsStatic: true } };

    private static Func<Arguments, object?>? GoodOf(ParameterInfo parameter) =>
        GoodByName.GetValueOrDefault($"{parameter.ParameterType.Name} {parameter.Name}")
            ?? Good.GetValueOrDefault(parameter.ParameterType);

    private static Func<byte[], byte[]> Returning(byte[] value) => _ => value;

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];

    private byte[] NewValue(KeyHistory key) => key.NewValue(Pick(Paddings));

    private byte[] Reused(byte[] buffer)
    {
        call.Buffers.Add(buffer);
        return buffer;
    }

    // Keys repeat, so that a bulk write waits for an earlier one.
    private List<T> Many<T>(Func<KeyHistory, T> select) => [.. Enumerable.Range(0, 5).Select(_ => select(Pick(keys)))];

    private List<KeyValuePair<T, byte[]>> Entries<T>(Func<KeyHistory, T> keyOf) =>
        Many(key => KeyValuePair.Create(keyOf(key), Reused(NewValue(key))));
}
