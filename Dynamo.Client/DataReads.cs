using System.Collections.Immutable;
using Dynamo.Client.DataTypes;

namespace Dynamo.Client;

/// <summary>Reads of the data types. A missing key reads as the type's empty value.</summary>
public static class DataReads
{
    /// <summary>Reads a counter; a missing key gives 0.</summary>
    /// <param name="client">The client.</param>
    /// <param name="key">Text for the default bucket, or <c>new DynamoKey("likes", "stats")</c> for another.</param>
    /// <param name="settings">Overrides of the bucket's options for this request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoFormatException">The key holds a plain value or another data type.</exception>
    /// <exception cref="DynamoException">See its derived types.</exception>
    public static async Task<long> GetCounterAsync(
        this IDynamoClient client, DynamoKey key, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        (await client.GetAsync(key, RequestSettings.Unmarked(settings), cancellation).ConfigureAwait(false)).AsCounter();

    /// <summary>Reads a set; a missing key gives the empty set.</summary>
    /// <inheritdoc cref="GetCounterAsync"/>
    public static async Task<SetData> GetSetAsync(
        this IDynamoClient client, DynamoKey key, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        (await client.GetAsync(key, RequestSettings.Unmarked(settings), cancellation).ConfigureAwait(false)).AsSet();

    /// <summary>Reads a map; a missing key gives the empty map.</summary>
    /// <inheritdoc cref="GetCounterAsync"/>
    public static async Task<MapData> GetMapAsync(
        this IDynamoClient client, DynamoKey key, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        (await client.GetAsync(key, RequestSettings.Unmarked(settings), cancellation).ConfigureAwait(false)).AsMap();

    /// <summary>Reads a register; a missing key gives an unset register.</summary>
    /// <inheritdoc cref="GetCounterAsync"/>
    public static async Task<RegisterData> GetRegisterAsync(
        this IDynamoClient client, DynamoKey key, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        (await client.GetAsync(key, RequestSettings.Unmarked(settings), cancellation).ConfigureAwait(false)).AsRegister();

    /// <summary>Reads a flag; a missing key gives false.</summary>
    /// <inheritdoc cref="GetCounterAsync"/>
    public static async Task<bool> GetFlagAsync(
        this IDynamoClient client, DynamoKey key, RequestSettings? settings = null,
        CancellationToken cancellation = default) =>
        (await client.GetAsync(key, RequestSettings.Unmarked(settings), cancellation).ConfigureAwait(false)).AsFlag();

    /// <summary>The counter in the result of a get; a missing key gives 0.</summary>
    /// <exception cref="DynamoFormatException">The key holds a plain value or another data type.</exception>
    public static long AsCounter(this GetResult got) =>
        Only<CounterData>(got, "counter")?.Value ?? 0;

    /// <summary>The set in the result of a get; a missing key gives the empty set.</summary>
    /// <inheritdoc cref="AsCounter"/>
    public static SetData AsSet(this GetResult got) =>
        Only<SetData>(got, "set") ?? new SetData([]);

    /// <summary>The map in the result of a get; a missing key gives the empty map.</summary>
    /// <inheritdoc cref="AsCounter"/>
    public static MapData AsMap(this GetResult got) =>
        Only<MapData>(got, "map") ?? new MapData(ImmutableDictionary<DynamoField, DynamoData>.Empty);

    /// <summary>The register in the result of a get; a missing key gives an unset register.</summary>
    /// <inheritdoc cref="AsCounter"/>
    public static RegisterData AsRegister(this GetResult got) =>
        Only<RegisterData>(got, "register") ?? new RegisterData(Value: null);

    /// <summary>The flag in the result of a get; a missing key gives false.</summary>
    /// <inheritdoc cref="AsCounter"/>
    public static bool AsFlag(this GetResult got) =>
        Only<FlagData>(got, "flag")?.IsOn ?? false;

    private static T? Only<T>(GetResult got, string type)
        where T : DynamoData
    {
        if (!got.IsFound) return null;
        if (got is { Values: [], Data: [T data] }) return data;
        var held = got.Data.Select(other => other.TypeName).Concat(got.Values.Take(1).Select(_ => "plain value"));
        throw new DynamoFormatException(
            $"expected a {type}, but the key holds a {string.Join(" and a ", held)}", got.Context);
    }
}
