using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Memory;

/// <summary>Gets that reserve memory first. A result's size is not known ahead, so the bucket's recent mean stands for it.</summary>
internal sealed class CountedReads(DynamoClient client)
{
    private const int UnknownBytes = 256 << 10;
    private const int ElementBytes = 32;

    // By the bucket's hash; 0: no read yet. A lost update only delays the estimate.
    private readonly int[] _meanBytes = new int[1024];

    public int ExpectedBytes(DynamoKey key) => MeanOf(key) is > 0 and var mean ? mean : UnknownBytes;

    /// <summary>The result counts against the request's memory until the request ends.</summary>
    /// <exception cref="Errors.ProblemException">There was no room in time.</exception>
    public async Task<GetResult> GetAsync(HttpContext http, DynamoKey key, RequestSettings? settings)
    {
        var (memory, expected) = (RequestMemory.Of(http), ExpectedBytes(key));
        await memory.ReserveAsync(expected);
        var got = await client.GetAsync(key, settings, http.RequestAborted);
        var extra = Note(key, got) - expected;
        if (extra < 0) memory.Lease.Release(-extra);
        else if (extra > 0) await memory.ReserveAsync(extra);
        return got;
    }

    /// <summary>Adds a result to its bucket's mean.</summary>
    /// <returns>Its size.</returns>
    public int Note(DynamoKey key, GetResult got)
    {
        var bytes = ElementBytes;
        for (var i = 0; i < got.Values.Count; i++) bytes += ElementBytes + got.Values[i].Length;
        for (var i = 0; i < got.Data.Count; i++) bytes += BytesOf(got.Data[i]);
        ref var mean = ref MeanOf(key);
        mean = mean == 0 ? bytes : mean + ((bytes - mean) / 8);
        return bytes;
    }

    private ref int MeanOf(DynamoKey key) =>
        ref _meanBytes[StringComparer.Ordinal.GetHashCode(key.Bucket) & (_meanBytes.Length - 1)];

    private static int BytesOf(DynamoData data) => ElementBytes + data switch
    {
        SetData set => set.Elements.Sum(element => ElementBytes + element.Length),
        RegisterData register => register.Value?.Length ?? 0,
        MapData map => map.Fields.Sum(field => field.Key.Name.Length + BytesOf(field.Value)),
        _ => 0,
    };
}
