using Dynamo.Bench.Large;
using Dynamo.Bench.Processes;
using Npgsql;
using static Dynamo.Bench.Rivals.BulkRow;

namespace Dynamo.Bench.Rivals;

/// <summary>The bulk jobs by `COPY`, `pg_dump` and `pg_restore`. A feed is an outbox table that is read in pages.</summary>
internal sealed class PostgresBulkJobs(PostgresClient client, string port, DataSet data) : IBulkJobs
{
    private const string Source = "records";
    private const int FeedPage = 1000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("dynamo-bench-bulk-");
    private string? _csv;

    public async Task<Func<Task>> PrepareAsync(string row, string name)
    {
        if (_csv is null)
        {
            _csv = WriteCsv(_folder.FullName, data);
            await CreateAsync(Source);
            await ImportAsync(Source);
        }
        var path = Path.Combine(_folder.FullName, name);
        switch (row)
        {
            case "export": return () => RunAsync("psql", "-c", $@"\copy {Source} to '{path}' csv header");
            case "backup": return () => BackUpAsync(path);
            case "restore":
                await BackUpAsync(path);
                await client.WriteAsync($"create database {name}");
                return () => RunAsync("pg_restore", "-d", name, path);
            case "import" or "write-all":
                await CreateAsync(name);
                return () => ImportAsync(name);
            default:
                await client.WriteAsync($"""
                    create table {name} as select row_number() over () s, k, v from {Source};
                    alter table {name} add primary key (s)
                    """);
                return row == "feed" ? () => ReadFeedAsync(name) : () => client.WriteAsync($"delete from {name} where s > 0");
        }
    }

    public ValueTask DisposeAsync()
    {
        _folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    private Task<string> RunAsync(string program, params string[] words) =>
        Tool.RunAsync(program, ["-h", "127.0.0.1", "-p", port, "-U", PostgresClient.User, .. words]);

    private Task<int> CreateAsync(string table) => client.WriteAsync($"create table {table} (k text primary key, v text)");

    private Task<string> ImportAsync(string table) => RunAsync("psql", "-c", $@"\copy {table} from '{_csv}' csv header");

    private Task<string> BackUpAsync(string path) => RunAsync("pg_dump", "--format=custom", "-f", path);

    private async Task ReadFeedAsync(string table)
    {
        for (var after = 0L; after < data.Records; after += FeedPage)
        {
            var cursor = new NpgsqlParameter<long> { TypedValue = after };
            await client.ReadAllAsync($"select s, k, v from {table} where s > $1 order by s limit {FeedPage}", cursor);
        }
    }
}
