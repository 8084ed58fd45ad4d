using Dynamo.Core.Versioning;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Memory;

/// <summary>A store that lasts as long as its process. Writes complete on the caller's thread.</summary>
internal sealed class MemoryEngine(StoreId store) : ReplicaStore(
    new MemoryBackend(),
    new StoreOptions("memory", new StoreOwner("", ""), () => store),
    writer => new InlineDriver(writer));
