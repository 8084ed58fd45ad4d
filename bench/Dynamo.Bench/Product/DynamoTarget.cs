using Dynamo.Bench.Load;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Product;

/// <summary>
/// The product's client library. Passes each put's context on to the next put of its key, as a good client does.
/// A put that may have taken effect without an answer left no context: the key is read before the next one, which would
/// make siblings otherwise.
/// </summary>
internal sealed class DynamoTarget(DynamoClient client) : ITarget
{
    private readonly DynamoKey[] _keys = [.. Enumerable.Range(0, Keys.Count + Keys.Spare).Select(key => (DynamoKey)Keys.NameOf(key))];
    private readonly DynamoContext[] _contexts = new DynamoContext[Keys.Count + Keys.Spare];
    private readonly bool[] _isInDoubt = new bool[Keys.Count + Keys.Spare];

    public static async Task<ITarget> ConnectAsync(string[] contacts)
    {
        // The load never blocks.
        var options = new DynamoClientOptions { Contacts = [.. contacts.Select(NodeAddress.Parse)], ContinuesInline = true };
        return new DynamoTarget(await DynamoClient.ConnectAsync(options));
    }

    public async Task PutAsync(int key, byte[] value) =>
        _contexts[key] = (await client.PutAsync(_keys[key], value, _contexts[key])).Context;

    public async Task GetAsync(int key)
    {
        if ((await client.GetAsync(_keys[key])).Values.Count == 0) throw NotFound();
    }

    public async Task<string?> TryAsync(Operation operation, int key, byte[] value)
    {
        if (operation == Operation.Get) return (await client.TryGetAsync(_keys[key])).Error?.Message;
        if (_isInDoubt[key])
        {
            var get = await client.TryGetAsync(_keys[key]);
            if (!get.IsDone) return get.Error.Message;
            (_contexts[key], _isInDoubt[key]) = (get.Value.Context, false);
        }
        var put = await client.TryPutAsync(_keys[key], value, _contexts[key]);
        if (put.IsDone) _contexts[key] = put.Value.Context;
        _isInDoubt[key] = put.Error is DynamoQuorumException or DynamoUnavailableException;
        return put.Error?.Message;
    }

    public ValueTask DisposeAsync() => client.DisposeAsync();

    private static BenchException NotFound() => new("a key that was put was not found");
}
