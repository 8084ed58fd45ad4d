using dotnet_etcd;
using Dynamo.Bench.Large;
using Dynamo.Bench.Rivals;
using Dynamo.Client;
using Etcdserverpb;
using Google.Protobuf;
using EtcdCompare = Etcdserverpb.Compare;

namespace Dynamo.Bench.Registers;

/// <summary>The requests of a system with linearizable keys.</summary>
internal interface IRegisters
{
    LoadedSystem System { get; }

    /// <summary>A retry may find its own first attempt, so a key that is taken is no error.</summary>
    Task ClaimAsync(string key);

    Task GetAsync(string key);

    /// <summary>A get, and a put on the condition that the key has not changed since.</summary>
    /// <returns>False: the key has changed.</returns>
    Task<bool> GetAndSwapAsync(string key);
}

internal sealed class DynamoRegisters(LoadedSystem system) : IRegisters
{
    public LoadedSystem System => system;

    public async Task ClaimAsync(string key) =>
        IsWritten(await system.Dynamo.TryPutIfAbsentAsync(RegistersCommand.KeyOf(key), system.Data.NextValue()));

    public Task GetAsync(string key) => ContextOfAsync(key);

    public async Task<bool> GetAndSwapAsync(string key)
    {
        var context = await ContextOfAsync(key);
        var value = system.Data.NextValue();
        return IsWritten(await system.Dynamo.TryPutIfUnchangedAsync(RegistersCommand.KeyOf(key), value, context));
    }

    private static bool IsWritten(DynamoResult<PutResult> put) => put.Error switch
    {
        null => true,
        DynamoConditionException => false,
        var error => throw error,
    };

    private async Task<DynamoContext> ContextOfAsync(string key)
    {
        var got = await system.Dynamo.GetAsync(RegistersCommand.KeyOf(key));
        return got.IsFound ? got.Context : throw new BenchException($"{key} was put, and is not found");
    }
}

/// <summary>Talks to etcd's leader, because a follower would forward each request.</summary>
internal sealed class EtcdRegisters(LoadedSystem system, EtcdClient leader) : IRegisters, IDisposable
{
    public LoadedSystem System => system;

    public static async Task<EtcdRegisters> ConnectAsync(LoadedSystem system)
    {
        foreach (var port in system.Nodes.Addresses.Select(int.Parse))
        {
            var member = Etcd.ClientOf([port]);
            var status = await member.StatusAsync(new StatusRequest());
            if (status.Leader == status.Header.MemberId) return new(system, member);
            member.Dispose();
        }
        throw new BenchException("etcd has no leader");
    }

    public Task ClaimAsync(string key) => SwapAsync(key, revision: 0);

    public Task GetAsync(string key) => RevisionOfAsync(key);

    public async Task<bool> GetAndSwapAsync(string key) => await SwapAsync(key, await RevisionOfAsync(key));

    /// <param name="revision">0: the key must be absent.</param>
    public async Task<bool> SwapAsync(string key, long revision)
    {
        var name = ByteString.CopyFromUtf8(key);
        var isUnchanged = new EtcdCompare
        {
            Key = name,
            Target = EtcdCompare.Types.CompareTarget.Mod,
            ModRevision = revision,
        };
        var put = new PutRequest { Key = name, Value = ByteString.CopyFrom(system.Data.NextValue()) };
        var write = new RequestOp { RequestPut = put };
        var transaction = new TxnRequest { Compare = { isUnchanged }, Success = { write } };
        return (await leader.TransactionAsync(transaction)).Succeeded;
    }

    public void Dispose() => leader.Dispose();

    private async Task<long> RevisionOfAsync(string key)
    {
        var range = await leader.GetAsync(new RangeRequest { Key = ByteString.CopyFromUtf8(key) });
        return range.Kvs is [var found] ? found.ModRevision : throw new BenchException($"{key} is not found in etcd");
    }
}
