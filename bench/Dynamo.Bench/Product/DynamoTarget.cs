using Dynamo.Bench.Load;
using Dynamo.Client;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Product;

/// <summary>
/// The product's client library; keys are shared out among the clients. Passes each put's context on to the next put of its key, as a good client does. A put that may have taken effect without an
/// answer left no context: the key is read before the next one, which would make siblings otherwise.
/// </summary>
internal sealed class DynamoTarget(DynamoClient[] clients) : ITarget
{
    // Uses the implicit conversion, which the client library of every build has.
    private readonly DynamoKey[] _keys = [.. Enumerable.Range(0, Keys.Count + Keys.Spare).Select(key => (DynamoKey)Keys.NameOf(key))];
    private readonly DynamoContext[] _contexts = new DynamoContext[Keys.Count + Keys.Spare];
    private readonly bool[] _isInDoubt = new bool[Keys.Count + Keys.Spare];

    public ITarget Forgetful { get; } = new ForgetfulTarget(clients[0]);

    public static async Task<ITarget> ConnectAsync(string[] contacts, int clients)
    {
        var options = new DynamoClientOptions { Contacts = [.. contacts.Select(NodeAddress.Parse)] };
        // The load never blocks. Builds before 0.2 do not have the option.
        typeof(DynamoClientOptions).GetProperty(nameof(DynamoClientOptions.ContinuesInline))?.SetValue(options, true);
        return new DynamoTarget(await Task.WhenAll(Enumerable.Range(0, clients).Select(_ => DynamoClient.ConnectAsync(options))));
    }

    public async Task PutAsync(int key, byte[] value) => _contexts[key] = (await ClientOf(key).PutAsync(_keys[key], value, _contexts[key])).Context;

    public async Task GetAsync(int key)
    {
        if ((await ClientOf(key).GetAsync(_keys[key])).Values.Count == 0) throw NotFound();
    }

    public async Task<string?> TryAsync(Operation operation, int key, byte[] value)
    {
        if (operation == Operation.Get) return (await ClientOf(key).TryGetAsync(_keys[key])).Error?.Message;
        if (_isInDoubt[key])
        {
            var get = await ClientOf(key).TryGetAsync(_keys[key]);
            if (!get.IsDone) return get.Error.Message;
            (_contexts[key], _isInDoubt[key]) = (get.Value.Context, false);
        }
        var put = await ClientOf(key).TryPutAsync(_keys[key], value, _contexts[key]);
        if (put.IsDone) _contexts[key] = put.Value.Context;
        _isInDoubt[key] = put.Error is DynamoQuorumException or DynamoUnavailableException;
        return put.Error?.Message;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in clients) await client.DisposeAsync();
    }

    private static BenchException NotFound() => new("a key that was put was not found");

    private DynamoClient ClientOf(int key) => clients[key % clients.Length];

    private sealed class ForgetfulTarget(DynamoClient client) : ITarget
    {
        public async Task PutAsync(int key, byte[] value)
        {
            var name = (DynamoKey)Keys.NameOf(key);
            await client.PutAsync(name, value, (await client.GetAsync(name)).Context);
        }

        public async Task GetAsync(int key)
        {
            if ((await client.GetAsync((DynamoKey)Keys.NameOf(key))).Values.Count == 0) throw NotFound();
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
