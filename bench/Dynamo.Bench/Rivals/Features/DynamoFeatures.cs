using System.Text;
using Dynamo.Bench.Large;
using Dynamo.Cli.Bench;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using static Dynamo.Bench.Rivals.FeatureRow;

namespace Dynamo.Bench.Rivals;

/// <summary>The features through the .NET client.</summary>
internal sealed class DynamoFeatures(LoadedSystem system) : IFeatures
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly DynamoClient _client = system.Dynamo;
    private readonly byte[] _value = system.Data.NextValue();
    private long _lastId;

    private NodeAddress Contact => NodeAddress.Parse(system.Nodes.Addresses[0]);

    public async Task<Func<int, Task>?> PrepareAsync(string row)
    {
        // The nodes have just been resumed, and close the connections that seemed silent meanwhile.
        await using var admin = DynamoAdmin.Open();
        switch (row)
        {
            case "hot-update" or "hot-ledger":
                await admin.SetLinearizableAsync(Contact, "wallets", isLinearizable: true, Limit);
                return HotKey(row);
            case "overwrite" or "listing":
                await system.ForEachNumberAsync(0, Keys, OverwriteAsync);
                return row == "overwrite" ? OverwriteAsync : async _ => Expect(Keys, await _client.ListAsync("plain").CountAsync());
            case "counter": return key => _client.ApplyAsync(new($"k{key}", "counters"), DynamoUpdate.Increment());
            case "set-get":
                string[] members = [.. Enumerable.Range(0, SetSize).Select(member => $"member-{member:d8}")];
                await system.ForEachNumberAsync(0, Sets, set => _client.ApplyAsync(new($"k{set}", "sets"), DynamoUpdate.Add(members)));
                return key => _client.GetSetAsync(new($"k{key % Sets}", "sets"));
            case "map-get" or "map-update":
                await system.ForEachNumberAsync(0, Sets, map => IncrementFieldsAsync(map, Enumerable.Range(0, SetSize)));
                return row == "map-get"
                    ? key => _client.GetMapAsync(new($"k{key % Sets}", "maps"))
                    : key => IncrementFieldsAsync(key % Sets, [key % SetSize]);
            case "batch-get":
                await system.ForEachNumberAsync(0, Keys, OverwriteAsync);
                return async key => Expect(Batch, (await _client.GetBatchAsync(BatchFrom(key))).Count(got => got.IsFound));
            case "query":
                await system.ForEachNumberAsync(0, Items, OverwriteItemAsync);
                return key => QueryAsync(new(new("k", "items")) { From = $"{key % (Items - Page):d6}" });
            case "count" or "sum" or "filter":
                var meter = new DynamoKey("k", "readings");
                await _client.WriteAllAsync(Enumerable.Range(0, Readings).Select(number =>
                    BulkWrite.Overwrite(meter with { Sort = $"{number:d6}" }, Encoding.UTF8.GetBytes(ReadingOf(number)))));
                await system.SettleAsync();
                // .NET programs filter and sum with LINQ.
                return row == "count" ? async _ => Expect(Readings, (int)await _client.CountAsync(new(meter))) : null;
            case "item-overwrite": return OverwriteItemAsync;
            case "latest":
                await LoadItemsAsync("series", Series, Page, _value);
                return key => QueryAsync(new(new($"k{key % Series}", "series")) { Descending = true });
            case "append":
                return key => _client.PutAsync(
                    new($"k{key % Series}", "series") { Sort = $"{Page + NextId():d6}" }, _value, DynamoContext.None);
            case "cold-query":
                var collections = ColdCollections(system.Build.MemoryMiB);
                await LoadItemsAsync("cold", collections, ColdItemsPerCollection, BenchValue.Next(ColdItemBytes));
                return key => QueryAsync(new(new($"k{key % collections}", "cold"))
                {
                    From = $"{Random.Shared.Next(ColdItemsPerCollection - Page):d6}",
                });
            default:
                await admin.DeclareIndexAsync(Contact, "people", "mail", new("mail"), Limit);
                await system.ForEachNumberAsync(0, Items, WritePersonAsync);
                var index = _client.DeclaredIndex("people", "mail");
                while ((await index.StatusAsync()).State != IndexState.Current) await Task.Delay(100);
                await index.FindAsync(new("m0") { CatchUp = true }).CountAsync();
                return row == "lookup" ? LookUpAsync : WritePersonAsync;
        }
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private static void Expect(int expected, int found)
    {
        if (found != expected) throw new BenchException($"dynamo: {found} results in place of {expected}");
    }

    private static IEnumerable<DynamoKey> BatchFrom(int key) =>
        Enumerable.Range(key % (Keys - Batch), Batch).Select(next => new DynamoKey($"k{next}", "plain"));

    // A page that takes a second ends early, so the query may need more than one.
    private async Task QueryAsync(DynamoQuery query) =>
        Expect(Page, await _client.QueryAsync(query with { Limit = Page }).CountAsync());

    private Task OverwriteItemAsync(int key) => _client.OverwriteAsync(new("k", "items") { Sort = $"{key % Items:d6}" }, _value);

    private async Task LoadItemsAsync(string bucket, int collections, int itemsEach, byte[] value)
    {
        await _client.WriteAllAsync(Enumerable.Range(0, collections * itemsEach).Select(item =>
            BulkWrite.Overwrite(new($"k{item / itemsEach}", bucket) { Sort = $"{item % itemsEach:d6}" }, value)));
        await system.SettleAsync();
    }

    private Task OverwriteAsync(int key) => _client.OverwriteAsync(new($"k{key}", "plain"), _value);

    private Task IncrementFieldsAsync(int map, IEnumerable<int> fields) => _client.ApplyAsync(
        new($"k{map}", "maps"), DynamoUpdate.Map(fields.ToDictionary(field => $"field-{field:d8}", _ => DynamoUpdate.Increment())));

    private async Task LookUpAsync(int key) =>
        Expect(Page, (await _client.FindPageAsync("people", "mail", new IndexQuery($"m{key % Terms}"))).Items.Count);

    private Task WritePersonAsync(int key) => _client.OverwriteAsync(
        new($"k{key % Items}", "people"), Encoding.UTF8.GetBytes($$"""{"mail":"m{{key % Terms}}","revision":{{NextId()}}}"""));

    private long NextId() => Interlocked.Increment(ref _lastId);

    private Func<int, Task> HotKey(string row)
    {
        var wallets = _client.Bucket("wallets", DynamoCodec.Document<Wallet>()).RequireLinearizable();
        var lines = _client.Bucket("lines", DynamoCodec.Document<long>());
        var ledger = wallets.Ledger(row, lines, w => w.Log, (w, log) => w with { Log = log });
        return row switch
        {
            "hot-update" => _ => wallets.UpdateAsync(row, Credited),
            _ => _ => ledger.UpdateOnceAsync($"order-{NextId():d14}", _ => true, wallet => (Credited(wallet), 1), line => line == 1),
        };

        static Wallet Credited(Wallet? wallet) => new((wallet?.Cents ?? 0) + 1);
    }

    private sealed record Wallet(long Cents, OperationLog? Log = null);
}
