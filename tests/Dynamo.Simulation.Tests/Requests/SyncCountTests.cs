using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Buckets;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>Only syncs take long here, so a lone write's virtual time counts the syncs that it waits for.</summary>
public sealed class SyncCountTests
{
    private const int Tries = 5;
    private static readonly TimeSpan Sync = TimeSpan.FromMilliseconds(200);

    [Fact]
    public void Each_kind_of_write_waits_for_the_syncs_that_the_manual_names() => Run(stage =>
    {
        var (client, value) = (stage.Client, Bytes("1"));
        stage.Cluster.Finish(stage.Admin.ChangeBucketAsync(
            stage.Contact, "last", options => options with { Conflicts = ConflictMode.LastWriteWins },
            Linearizable.LinearizableStage.Timeout));
        stage.Claim("taken", "1");
        stage.Pass(5);
        foreach (var node in stage.Cluster.Nodes) node.Disk.Stall = Sync;
        var withTtl = new RequestSettings(Ttl: TimeSpan.FromHours(1));

        (string Kind, int Syncs)[] counted =
        [
            Count("put", key => client.PutAsync(key, value, DynamoContext.None)),
            Count("put with a TTL", key => client.PutAsync(key, value, DynamoContext.None, withTtl)),
            Count("update", key => client.ApplyAsync(key, DynamoUpdate.Increment())),
            Count("conditional put", key => client.PutIfAbsentAsync(key, value)),
            Count("last-write-wins put", key => client.PutAsync(new(key, "last"), value, DynamoContext.None)),
            Count("linearizable put", key => client.PutIfAbsentAsync(KeyOf(key), value)),
            Count("refused linearizable put", _ => client.TryPutIfAbsentAsync(KeyOf("taken"), value)),
        ];

        Assert.Equal(
            [
                ("put", 1), ("put with a TTL", 2), ("update", 2), ("conditional put", 2), ("last-write-wins put", 2),
                ("linearizable put", 3), ("refused linearizable put", 0),
            ],
            counted);

        // The median, because a write can queue behind a commit of the node's own upkeep.
        (string, int) Count(string kind, Func<string, Task> write) =>
            (kind, Enumerable.Range(0, Tries).Select(i => SyncsOf(write, $"{kind} {i}")).Order().ElementAt(Tries / 2));

        int SyncsOf(Func<string, Task> write, string key)
        {
            stage.Pass(1);
            var began = stage.Cluster.World.Now;
            stage.Cluster.Finish(write(key));
            return (int)Math.Round((stage.Cluster.World.Now - began) / Sync);
        }
    });
}
