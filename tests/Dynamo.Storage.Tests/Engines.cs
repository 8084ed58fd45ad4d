using Dynamo.Storage.Memory;
using Dynamo.Tests.Support;

namespace Dynamo.Storage.Tests;

public sealed class MemoryEngineTests() : EngineContract(new MemoryEngine(TheStore));

public sealed class RocksDbEngineTests() : DurableEngineContract(new StoreFolder("rocksdb"));

[Trait("Level", "Gate")]
public sealed class SqliteEngineTests() : DurableEngineContract(new StoreFolder("sqlite"));

public sealed class RocksDbOpenTests() : OpenTests("rocksdb");

public sealed class SqliteOpenTests() : OpenTests("sqlite");

[Trait("Level", "Gate")]
public sealed class RocksDbLostTransactionsTests() : LostTransactionsTests("rocksdb");

public sealed class SqliteLostTransactionsTests() : LostTransactionsTests("sqlite");

public sealed class RocksDbDiskFaultTests() : DiskFaultTests("rocksdb");

public sealed class SqliteDiskFaultTests() : DiskFaultTests("sqlite");
