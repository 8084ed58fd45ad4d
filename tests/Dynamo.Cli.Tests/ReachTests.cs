using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Testing;

namespace Dynamo.Cli.Tests;

public sealed class ReachTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    [Fact]
    public async Task A_connection_that_timed_out_is_tried_once_more_if_a_contact_is_up()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var contacts = await Contacts.OwnAddressesAsync([.. cluster.ClientOptions.Contacts], default);

        Assert.Equal(2, await CountAttemptsAsync(contacts));
    }

    [Fact]
    public async Task A_connection_to_a_closed_port_is_not_tried_again() =>
        Assert.Equal(1, await CountAttemptsAsync([new NodeAddress("127.0.0.1", 1)]));

    private static async Task<int> CountAttemptsAsync(IReadOnlyList<NodeAddress> contacts)
    {
        var attempts = 0;
        await Assert.ThrowsAsync<DynamoUnavailableException>(() => Contacts.ReachAsync(contacts, TimeOutAsync, default));
        return attempts;

        async Task<int> TimeOutAsync(IReadOnlyList<NodeAddress> tried)
        {
            attempts++;
            throw await DynamoUnavailableException.NoAnswerAsync([.. tried], Timeout, tls: null);
        }
    }
}
