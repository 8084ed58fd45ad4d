using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol.Tests;

/// <summary>Which requests cannot go around a slow replica.</summary>
public sealed class SlowReplicaTests
{
    private static readonly StorageKey Key = StorageKey.Of("k");

    public static TheoryData<QuorumOverrides, string> Cases => new()
    {
        { QuorumOverrides.None, "conditional put" },
        { new(R: 3), "get, conditional put" },
        { new(PR: 3), "get, conditional put" },
        { new(W: 3), "put, conditional put" },
        { new(PW: 3), "put, conditional put" },
        { new(DW: 3), "put, conditional put" },
        { new(N: 2), "get, put, conditional put" },
        { new(N: 5, R: 3, W: 3), "conditional put" },
    };

    [Theory]
    [MemberData(nameof(Cases), DisableDiscoveryEnumeration = true)]
    public void A_request_waits_if_it_has_a_condition_or_a_quorum_of_N(QuorumOverrides quorum, string expected)
    {
        var put = new PutRequest(1, Key, Context: default, Value: default, IsDelete: false, WriteId: 1, quorum, TimeoutMs: 1000);
        (string Name, ClientRequest Request)[] requests =
        [
            ("get", new GetRequest(1, Key, quorum, TimeoutMs: 1000)),
            ("put", put),
            ("conditional put", put with { Terms = new(PutCondition.IfAbsent) }),
        ];

        var waiting = requests.Where(named => named.Request.WaitsForSlowNode(ClusterState.Empty, BucketOptions.Default));

        Assert.Equal(expected, string.Join(", ", waiting.Select(named => named.Name)));
    }
}
