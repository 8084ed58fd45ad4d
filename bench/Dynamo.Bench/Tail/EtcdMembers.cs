using Dynamo.Bench.Load;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Dynamo.Bench.Tail;

/// <summary>
/// Spreads requests evenly over the connected members, as etcd's own client does. A request that finds its member
/// unavailable goes to the next one at once. Gets are linearizable.
/// </summary>
internal sealed class EtcdMembers(IEnumerable<int> ports) : ITarget
{
    private readonly (GrpcChannel Channel, KV.KVClient Client)[] _members =
        [.. ports.Select(Connect).Select(channel => (channel, new KV.KVClient(channel)))];

    public static GrpcChannel Connect(int port) => GrpcChannel.ForAddress($"http://127.0.0.1:{port}", new()
    {
        HttpHandler = new SocketsHttpHandler { UseProxy = false, EnableMultipleHttp2Connections = true },
        DisposeHttpClient = true,
        InitialReconnectBackoff = TimeSpan.FromMilliseconds(100),
        MaxReconnectBackoff = TimeSpan.FromSeconds(1),
    });

    public Task PutAsync(int key, byte[] value) => CallAsync(key, (member, deadline) =>
        member.PutAsync(new() { Key = NameOf(key), Value = ByteString.CopyFrom(value) }, deadline: deadline));

    public async Task GetAsync(int key)
    {
        var found = await CallAsync(key, (member, deadline) => member.RangeAsync(new() { Key = NameOf(key) }, deadline: deadline));
        if (found.Count == 0) throw new BenchException("a key that was put was not found");
    }

    public ValueTask DisposeAsync()
    {
        foreach (var (channel, _) in _members) channel.Dispose();
        return ValueTask.CompletedTask;
    }

    private static ByteString NameOf(int key) => ByteString.CopyFromUtf8(Keys.NameOf(key));

    private async Task<T> CallAsync<T>(int key, Func<KV.KVClient, DateTime, AsyncUnaryCall<T>> call)
    {
        var deadline = DateTime.UtcNow + SteadyLoad.Timeout;
        for (var tries = 1; ; tries++)
        {
            var (channel, client) = _members[(key + tries) % _members.Length];
            var isLast = tries == _members.Length;
            if (channel.State == ConnectivityState.TransientFailure && !isLast) continue;
            try
            {
                return await call(client, deadline);
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && !isLast)
            {
                // The next member may serve.
            }
        }
    }
}
