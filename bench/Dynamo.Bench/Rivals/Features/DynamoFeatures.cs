using System.Text;
using Dynamo.Bench.Large;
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
    private readonly DynamoAdmin _admin = DynamoAdmin.Open();
    private readonly byte[] _value = system.Data.NextValue();
    private long _lastId;

    private NodeAddress Contact => NodeAddress.Parse(system.Nodes.Addresses[0]);

    public async Task<Func<int, Task>?> PrepareAsync(string row)
    {
        switch (row)
        {
            case "hot-update" or "hot-ledger":
                await _admin.SetLinearizableAsync(Contact, "wallets", isLinearizable: true, Limit);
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
            case "query":
                var items = new DynamoKey("k", "items");
                await system.ForEachNumberAsync(0, Items, item => _client.OverwriteAsync(items with { Sort = $"{item:d6}" }, _value));
                return async key => Expect(
                    Page, (await _client.QueryPageAsync(new(items) { From = $"{key % (Items - Page):d6}", Limit = Page })).Items.Count);
            default:
                await _admin.DeclareIndexAsync(Contact, "people", "mail", new("mail"), Limit);
                await system.ForEachNumberAsync(0, Items, WritePersonAsync);
                var index = _client.DeclaredIndex("people", "mail");
                while ((await index.StatusAsync()).State != IndexState.Current) await Task.Delay(100);
                await index.FindAsync(new("m0") { CatchUp = true }).CountAsync();
                return row == "lookup" ? LookUpAsync : WritePersonAsync;
        }
    }

    public ValueTask DisposeAsync() => _admin.DisposeAsync();

    private static void Expect(int expected, int found)
    {
        if (found != expected) throw new BenchException($"dynamo: {found} results in place of {expected}");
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
