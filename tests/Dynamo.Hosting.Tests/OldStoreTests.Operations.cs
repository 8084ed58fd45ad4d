using Dynamo.Client.Leases;
using Dynamo.Client.Typed;
using Dynamo.Tests.Support;

namespace Dynamo.Hosting.Tests;

/// <summary>The operation logs of tests/Versions/write-operations, and the ledgers and the lease of write-ledger.</summary>
public sealed partial class OldStoreTests
{
    [Theory]
    [InlineData("a6fdea25/operations")]
    public async Task An_operation_in_the_log_of_a_former_version_is_not_applied_again(string kept)
    {
        Versions.Unpack($"{kept}/stopped.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);

        foreach (var ledger in LedgersOfAda(dynamo))
        {
            var repeated = await CreditAsync(ledger, "order-2");
            var next = (await CreditAsync(ledger, "order-4")).Current.Value!;
            var afterConversion = await CreditAsync(ledger, "order-3");

            Assert.Equal((OperationStatus.AlreadyApplied, 300), (repeated.Status, repeated.Current.Value!.Cents));
            Assert.Equal((400, 4), (next.Cents, next.Log!.Count));
            Assert.Equal((OperationStatus.AlreadyApplied, 400), (afterConversion.Status, afterConversion.Current.Value!.Cents));
        }
        await node.StopAsync();
    }

    [Theory]
    [InlineData("51d395b8/ledger")]
    public async Task The_ledgers_and_the_lease_of_a_former_version_go_on(string kept)
    {
        Versions.Unpack($"{kept}/stopped.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);
        var lines = dynamo.Bucket("lines", DynamoCodec.Document<Line>());

        foreach (var (ledger, collection) in LedgersOfAda(dynamo).Zip(["of ada", "of savings"]))
        {
            var repeated = await CreditAsync(ledger, "order-1");
            var next = (await CreditAsync(ledger, "order-4")).Current.Value!;

            Assert.Equal((OperationStatus.AlreadyApplied, new Line(100)), (repeated.Status, repeated.Line));
            Assert.Equal((400, 4, $"lines/{collection}"), (next.Cents, next.Log!.Count, next.Log.Id));
            Assert.Equal(["order-1", "order-2", "order-3", "order-4"], await ledger.ReadAsync().Select(line => line.Id).ToListAsync());
            Assert.True((await lines.Collection(collection).GetAsync("order-4")).IsFound);
        }
        var fences = dynamo.Bucket("leases", DynamoCodec.Document<long>()).Collection("job");
        Assert.Equal(2, (await fences.GetAsync("fence")).Value);
        var began = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await using (var lease = await dynamo.TakeLeaseAsync("leases", "job"))
            Assert.InRange(lease!.Fence, began, long.MaxValue);
        await node.StopAsync();
    }

    private static DynamoLedger<Wallet, Line>[] LedgersOfAda(Client.IDynamoClient dynamo)
    {
        var wallets = dynamo.Bucket("wallets", DynamoCodec.Document<Wallet>());
        var lines = dynamo.Bucket("lines", DynamoCodec.Document<Line>());
        return
        [
            wallets.Ledger("ada", lines, w => w.Log, (w, log) => w with { Log = log }),
            wallets.Collection("ada").Ledger("savings", lines, w => w.Log, (w, log) => w with { Log = log }),
        ];
    }

    private static Task<LedgerOutcome<Wallet, Line>> CreditAsync(DynamoLedger<Wallet, Line> ledger, string id) =>
        ledger.UpdateOnceAsync(id, _ => true, wallet => (new(wallet!.Cents + 100), new(100)), line => line.Cents == 100);

    private sealed record Wallet(long Cents, OperationLog? Log = null);

    private sealed record Line(long Cents);
}
