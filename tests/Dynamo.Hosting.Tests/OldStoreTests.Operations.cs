using Dynamo.Client.Typed;
using Dynamo.Tests.Support;

namespace Dynamo.Hosting.Tests;

/// <summary>The operation logs of tests/Versions/write-operations.</summary>
public sealed partial class OldStoreTests
{
    [Theory]
    [InlineData("a6fdea25/operations")]
    public async Task An_operation_in_the_log_of_a_former_version_is_not_applied_again(string kept)
    {
        Versions.Unpack($"{kept}/stopped.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using var dynamo = await ConnectAsync(node);
        var wallets = dynamo.Bucket("wallets", DynamoCodec.Document<Wallet>());
        var log = new OperationLogMember<Wallet>(w => w.Log, (w, next) => w with { Log = next }, remembers: 2);
        Func<string, Task<OperationOutcome<Wallet>>>[] credits =
        [
            id => wallets.UpdateOnceAsync("ada", id, log, _ => true, Credit),
            id => wallets.Collection("ada").UpdateOnceAsync("savings", id, log, _ => true, Credit),
        ];

        foreach (var credit in credits)
        {
            var repeated = await credit("order-2");
            var next = (await credit("order-4")).Current.Value!;

            Assert.Equal((OperationStatus.AlreadyApplied, 300), (repeated.Status, repeated.Current.Value!.Cents));
            Assert.Equal((400, repeated.Current.Value.Log!.Id, 4), (next.Cents, next.Log!.Id, next.Log.Count));
            Assert.Equal(["order-3", "order-4"], next.Log.Latest);
        }
        await node.StopAsync();

        static Wallet Credit(Wallet? wallet) => new(wallet!.Cents + 100);
    }

    private sealed record Wallet(long Cents, OperationLog? Log = null);
}
