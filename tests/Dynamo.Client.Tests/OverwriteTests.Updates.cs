using Dynamo.Client.DataTypes;
using Dynamo.Protocol;

namespace Dynamo.Client.Tests;

public sealed partial class OverwriteTests
{
    [Fact]
    public async Task An_update_of_a_data_type_waits_for_an_earlier_remove()
    {
        await using var dynamo = await ConnectToTestAsync();
        Task[] calls = [dynamo.RemoveAsync("cart"), dynamo.ApplyAsync("cart", DynamoUpdate.Add("fig"))];

        Assert.True(ServeWrite().IsDelete);
        Assert.NotNull(Reply<PutRequest>(new PutReply(0, Context, 2, [])).Terms!.Operation);
        await Task.WhenAll(calls);
    }
}
