using dotnet_etcd;
using Dynamo.Bench.Load;
using Etcdserverpb;
using Google.Protobuf;

namespace Dynamo.Bench.Rivals;

/// <summary>A client that takes the members in turn. Gets are linearizable, as they are by default.</summary>
internal sealed class EtcdTarget(EtcdClient client) : ITarget
{
    private readonly ByteString[] _keys = [.. Enumerable.Range(0, Keys.Count).Select(key => ByteString.CopyFromUtf8(Keys.NameOf(key)))];

    public Task PutAsync(int key, byte[] value) => client.PutAsync(new PutRequest { Key = _keys[key], Value = ByteString.CopyFrom(value) });

    public async Task GetAsync(int key)
    {
        if ((await client.GetAsync(new RangeRequest { Key = _keys[key] })).Count == 0) throw new BenchException("a key that was put was not found");
    }

    public ValueTask DisposeAsync()
    {
        client.Dispose();
        return ValueTask.CompletedTask;
    }
}
