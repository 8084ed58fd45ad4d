using Dynamo.Client;

namespace Dynamo.Cli.Bench;

/// <summary>Carries the operations out as a good user does: a write passes on the context of what it replaces.</summary>
internal sealed class Requests(KeySet keys, Contexts contexts, int valueBytes)
{
    /// <param name="key">The number of the key; without meaning for an insert.</param>
    /// <returns>Why it failed; null: it is done.</returns>
    public Task<string?> SendAsync(DynamoClient client, Operation operation, long key) => operation switch
    {
        Operation.Read => ReadAsync(client, keys[key]),
        Operation.Insert => InsertAsync(client, keys.Next()),
        _ => WriteAsync(client, key, readsFirst: operation == Operation.ReadModifyWrite),
    };

    private static async Task<string?> ReadAsync(DynamoClient client, DynamoKey key)
    {
        var got = await client.TryGetAsync(key);
        return got.IsDone && got.Value.Values.Count == 0 ? $"the key {key} has no value" : got.Error?.Message;
    }

    private async Task<string?> InsertAsync(DynamoClient client, DynamoKey key)
    {
        var put = await client.TryPutAsync(key, BenchValue.Next(valueBytes), DynamoContext.None);
        if (put.IsDone) keys.Add(key);
        return put.Error?.Message;
    }

    private async Task<string?> WriteAsync(DynamoClient client, long number, bool readsFirst)
    {
        var (key, turn) = (keys[number], contexts.Begin(number));
        DynamoContext? left = null;
        try
        {
            var context = turn.Context;
            if (readsFirst || !turn.IsKnown)
            {
                var got = await client.TryGetAsync(key);
                if (!got.IsDone) return got.Error.Message;
                context = got.Value.Context;
            }
            var put = await client.TryPutAsync(key, BenchValue.Next(valueBytes), context);
            left = put.Value?.Context;
            return put.Error?.Message;
        }
        finally
        {
            contexts.End(number, turn, left);
        }
    }
}
