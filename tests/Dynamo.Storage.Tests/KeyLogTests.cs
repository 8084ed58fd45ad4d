using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Memory;
using Dynamo.Storage.Store;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class KeyLogTests : IDisposable
{
    private static readonly StorageKey A = StorageKey.Of("a"), B = StorageKey.Of("b");

    private readonly ReplicaStore _store = new(
        new MemoryBackend(), new("memory", new("", ""), () => new StoreId(9)) { KeyLogBytes = 1000 }, writer => new InlineDriver(writer));

    [Fact]
    public async Task It_has_the_keys_that_were_changed_or_removed_after_a_place()
    {
        await PutAsync(A);
        var first = await _store.KeyLog.KeepAsync(1);
        await PutAsync(B);
        var second = await _store.KeyLog.KeepAsync(2);
        await _store.WriteAsync([new DropIf(new(A), Given.Value("v", 1))]);

        Assert.Equal([A], _store.KeyLog.KeysAfter(second)!);
        Assert.Equal([A, B], _store.KeyLog.KeysAfter(first)!.ToHashSet());
    }

    [Fact]
    public async Task A_stop_or_an_overflow_breaks_it()
    {
        var stopped = await _store.KeyLog.KeepAsync(1);
        _store.KeyLog.Stop();
        var overflowed = await _store.KeyLog.KeepAsync(2);
        Assert.Null(_store.KeyLog.KeysAfter(stopped));

        for (var i = 0; i < 30; i++) await PutAsync(StorageKey.Of($"k{i}"));
        var recent = await _store.KeyLog.KeepAsync(3);
        await PutAsync(A);

        Assert.Null(_store.KeyLog.KeysAfter(overflowed));
        Assert.Equal([A], _store.KeyLog.KeysAfter(recent)!);
    }

    public void Dispose() => _store.Dispose();

    private Task PutAsync(StorageKey key) => _store.WriteAsync([new MergeIn(new(key), Given.Value("v", 1), ConflictMode.Siblings)]);
}
