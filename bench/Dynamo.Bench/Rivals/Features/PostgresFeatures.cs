using Npgsql;
using static Dynamo.Bench.Rivals.FeatureRow;

namespace Dynamo.Bench.Rivals;

/// <summary>Each feature as one prepared statement. A repeatable update is one that also inserts its id.</summary>
internal sealed class PostgresFeatures(PostgresClient client, int memoryMiB) : IFeatures
{
    private const string Once =
        "with line as (insert into lines values ($1, 1) on conflict do nothing returning cents) "
        + "update wallets set cents = wallets.cents + line.cents from line";

    private static readonly string Schema = $"""
        create table wallets as select 0::bigint cents;
        create table lines (id bigint primary key, cents bigint);
        create table plain (k bigint primary key, n bigint, v text) with (fillfactor = 90);
        insert into plain select g, 0, repeat('x', 100) from generate_series(0, {Keys - 1}) g;
        create table entries as select 0 k, g s, repeat('x', 100) v from generate_series(0, {Items - 1}) g;
        alter table entries add primary key (k, s);
        create table people as select g k, jsonb_build_object('mail', 'm' || g % {Terms}, 'revision', 0) v
        from generate_series(0, {Items - 1}) g;
        alter table people add primary key (k);
        create index on people ((v->>'mail'));
        create table readings as
        select 0 k, g s, jsonb_build_object('kind', 'k' || g % 100, 'units', g % 977, 'meter', 'meter-7') v
        from generate_series(0, {Readings - 1}) g;
        alter table readings add primary key (k, s);
        create table sets as select k, 'member-' || lpad(m::text, 8, '0') m
        from generate_series(0, {Sets - 1}) k, generate_series(0, {SetSize - 1}) m;
        alter table sets add primary key (k, m);
        create table maps as select k, 'field-' || lpad(f::text, 8, '0') f, 0::bigint n
        from generate_series(0, {Sets - 1}) k, generate_series(0, {SetSize - 1}) f;
        alter table maps add primary key (k, f)
        """;

    private bool _isLoaded;
    private long _lastId;

    public async Task<Func<int, Task>?> PrepareAsync(string row)
    {
        if (!_isLoaded) await client.WriteAsync(Schema);
        _isLoaded = true;
        if (row == "latest") await CreateItemsAsync("series", Series, Page, "repeat('x', 100)");
        var collections = ColdCollections(memoryMiB);
        if (row == "cold-query") await CreateItemsAsync("cold", collections, ColdItemsPerCollection, $"repeat('x', {ColdItemBytes})");
        await client.WriteAsync("vacuum analyze");
        return row switch
        {
            "hot-update" => _ => client.WriteAsync("update wallets set cents = cents + 1"),
            "hot-ledger" => _ => client.WriteAsync(Once, Number(Interlocked.Increment(ref _lastId))),
            "overwrite" => key => client.WriteAsync("update plain set v = repeat('y', 100) where k = $1", Number(key)),
            "counter" => key => client.WriteAsync("update plain set n = n + 1 where k = $1", Number(key)),
            "set-get" => key => client.ReadAllAsync("select m from sets where k = $1", Number(key % Sets)),
            "map-get" => key => client.ReadAllAsync("select f, n from maps where k = $1", Number(key % Sets)),
            "map-update" => key => client.WriteAsync(
                "update maps set n = n + 1 where k = $1 and f = $2", Number(key % Sets), Text($"field-{key % SetSize:d8}")),
            "query" => key => client.ReadAllAsync(
                $"select s, v from entries where k = 0 and s >= $1 order by s limit {Page}", Number(key % (Items - Page))),
            "item-overwrite" => key =>
                client.WriteAsync("update entries set v = repeat('y', 100) where k = 0 and s = $1", Number(key % Items)),
            "latest" => key =>
                client.ReadAllAsync($"select s, v from series where k = $1 order by s desc limit {Page}", Number(key % Series)),
            "append" => key => client.WriteAsync(
                "insert into series values ($1, $2, repeat('x', 100))", Number(key % Series),
                Number(Page + Interlocked.Increment(ref _lastId))),
            "cold-query" => key => client.ReadAllAsync(
                $"select s, v from cold where k = $1 and s >= $2 order by s limit {Page}", Number(key % collections),
                Number(Random.Shared.Next(ColdItemsPerCollection - Page))),
            "batch-get" => key => client.ReadAllAsync("select k, v from plain where k = any($1)", BatchFrom(key)),
            "count" => _ => client.ReadAllAsync("select count(*) from readings where k = 0"),
            "sum" => _ => client.ReadAllAsync("select count(*), sum((v->>'units')::numeric) from readings where k = 0"),
            "filter" => key =>
                client.ReadAllAsync("select s, v from readings where k = 0 and v->>'kind' = $1 order by s", Text($"k{key % 100}")),
            "listing" => _ => client.ReadAllAsync("select k from plain order by k"),
            "lookup" => key => client.ReadAllAsync("select k, v from people where v->>'mail' = $1", Text($"m{key % Terms}")),
            _ => key => client.WriteAsync(
                "update people set v = jsonb_set(v, '{revision}', to_jsonb($2)) where k = $1", Number(key % Items), Number(key)),
        };
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private Task<int> CreateItemsAsync(string table, int collections, int itemsEach, string value) => client.WriteAsync($"""
        create table {table} as select k, s, {value} v
        from generate_series(0, {collections - 1}) k, generate_series(0, {itemsEach - 1}) s order by k, s;
        alter table {table} add primary key (k, s)
        """);

    private static NpgsqlParameter<long[]> BatchFrom(int key) =>
        new() { TypedValue = [.. Enumerable.Range(key % (Keys - Batch), Batch).Select(next => (long)next)] };

    private static NpgsqlParameter<long> Number(long value) => new() { TypedValue = value };

    private static NpgsqlParameter<string> Text(string value) => new() { TypedValue = value };
}
