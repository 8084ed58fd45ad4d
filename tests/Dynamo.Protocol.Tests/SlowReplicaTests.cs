using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol.Tests;

/// <summary>Which requests cannot go around a slow replica.</summary>
public sealed class SlowReplicaTests
{
    private static readonly StorageKey Key = StorageKey.Of("k");

    public static TheoryData<QuorumOverrides, string> Cases => new()
    {
        { QuorumOverrides.None, "get 0, put 0, conditional put 1" },
        { new(R: 3), "get 3, put 0, conditional put 1" },
        { new(PR: 3), "get 3, put 0, conditional put 1" },
        { new(W: 3), "get 0, put 3, conditional put 3" },
        { new(PW: 3), "get 0, put 3, conditional put 3" },
        { new(DW: 3), "get 0, put 3, conditional put 3" },
        { new(N: 2), "get 2, put 2, conditional put 2" },
        { new(N: 5, R: 3, W: 3), "get 0, put 0, conditional put 1" },
    };

    [Theory]
    [MemberData(nameof(Cases), DisableDiscoveryEnumeration = true)]
    public void A_condition_awaits_the_first_replica_and_a_quorum_of_N_awaits_all(QuorumOverrides quorum, string expected)
    {
        var put = new PutRequest(1, Key, Context: default, Value: default, IsDelete: false, WriteId: 1, quorum, TimeoutMs: 1000);
        (string Name, ClientRequest Request)[] requests =
        [
            ("get", new GetRequest(1, Key, quorum, TimeoutMs: 1000)),
            ("put", put),
            ("conditional put", put with { Terms = new(PutCondition.IfAbsent) }),
        ];

        var awaited = requests.Select(named => $"{named.Name} {named.Request.AwaitedReplicas(BucketOptions.Default)}");

        Assert.Equal(expected, string.Join(", ", awaited));
    }
}
