using Dynamo.Bench.Load;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;

namespace Dynamo.Bench.Rivals;

/// <summary>
/// One table with a version column, through prepared statements. Reads are multiplexed over a few connections. A write
/// has a connection to itself, because a connection commits one transaction at a time.
/// </summary>
internal sealed class PostgresClient(int port) : IStoreClient
{
    public const string User = "postgres";
    private const string Pool = "Maximum Pool Size=64";

    private readonly NpgsqlDataSource _reads =
        NpgsqlDataSource.Create($"{ConnectionStringOf(port)};Multiplexing=true;Maximum Pool Size=8");

    private readonly NpgsqlDataSource _writes = NpgsqlDataSource.Create($"{ConnectionStringOf(port)};{Pool}");

    public static string ConnectionStringOf(int port) => $"Host=127.0.0.1;Port={port};Username={User};"
        + "SSL Mode=Disable;GSS Encryption Mode=Disable;Max Auto Prepare=16;No Reset On Close=true";

    public static async Task<IStoreClient> ConnectAsync(int port)
    {
        var client = new PostgresClient(port);
        // The free space lets an update stay in its page, so that it does not touch the index.
        await client.WriteAsync("""
            create table items (key text collate "C" primary key, version int not null, value bytea not null)
            with (fillfactor = 90)
            """);
        return client;
    }

    public Task InsertAsync(string key, byte[] value) =>
        WriteAsync("insert into items values ($1, 1, $2) on conflict do nothing", Parameter(key), Parameter(value));

    public async Task<Replace> GetAsync(string key)
    {
        await using var query = _reads.CreateCommand("select version, value from items where key = $1");
        query.Parameters.Add(Parameter(key));
        await using var row = await query.ExecuteReaderAsync();
        if (!await row.ReadAsync()) throw new MissingKeyException("postgres", key);
        var version = row.GetInt32(0);
        // The other clients also copy the value out.
        _ = await row.GetFieldValueAsync<byte[]>(1);
        return value => ReplaceAsync(key, value, version);
    }

    /// <summary>Copies every value of every row out, as the other clients do.</summary>
    public async Task ReadAllAsync(string sql, params NpgsqlParameter[] parameters)
    {
        await using var query = _reads.CreateCommand(sql);
        query.Parameters.AddRange(parameters);
        await using var rows = await query.ExecuteReaderAsync();
        var values = new object[rows.FieldCount];
        while (await rows.ReadAsync()) rows.GetValues(values);
    }

    // Without UseWAL the table is unlogged: a crash empties it, and the standbys never have it.
    public void AddCache(IServiceCollection services) => services.AddDistributedPostgresCache(options =>
    {
        options.ConnectionString = $"{ConnectionStringOf(port)};{Pool}";
        options.SchemaName = "public";
        options.TableName = "sessions";
        options.CreateIfNotExists = true;
        options.UseWAL = true;
    });

    public async ValueTask DisposeAsync()
    {
        await _reads.DisposeAsync();
        await _writes.DisposeAsync();
    }

    private static NpgsqlParameter<T> Parameter<T>(T value) => new() { TypedValue = value };

    private async Task ReplaceAsync(string key, byte[] value, int version)
    {
        var rows = await WriteAsync(
            "update items set value = $2, version = version + 1 where key = $1 and version = $3",
            Parameter(key), Parameter(value), Parameter(version));
        if (rows == 0) throw new ChangedKeyException("postgres", key);
    }

    public async Task<int> WriteAsync(string sql, params NpgsqlParameter[] parameters)
    {
        await using var command = _writes.CreateCommand(sql);
        command.Parameters.AddRange(parameters);
        return await command.ExecuteNonQueryAsync();
    }
}
