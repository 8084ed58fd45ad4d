using Dynamo.Bench.Compare;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Moves;

/// <summary>Keys that nobody asks for: they make a move last long enough to be measured.</summary>
internal static class StoredData
{
    public const int ValueBytes = 1000;
    private const int AtOnce = 256;

    public static async Task PutAsync(Peer nodes, int keys, CancellationToken cancellation)
    {
        // A put that is sent twice makes a sibling of the same value, which does no harm here.
        await using var client = await DynamoClient.ConnectAsync(new DynamoClientOptions { Contacts = [.. nodes.Addresses.Select(NodeAddress.Parse)], ResendsPuts = true }, cancellation);
        var value = new byte[ValueBytes];
        new Random(1).NextBytes(value);
        await Parallel.ForAsync(
            0, keys, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellation },
            async (key, token) => await client.PutAsync($"stored:{key}", value, DynamoContext.None, cancellation: token));
    }
}
