using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Simulation.Tests.Linearizable;
using Dynamo.Simulation.Tests.Links;

namespace Dynamo.Simulation.Tests.Commands;

/// <summary>A deployment may repeat its set-up commands while a node is down.</summary>
public sealed class RepeatedCommandTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    [Fact]
    public void No_repeated_command_needs_an_absent_node() => LinearizableStage.Run(isOn: false, test: stage =>
    {
        var commands = CommandsOf(stage.Admin, stage.Contact);
        foreach (var command in commands) stage.Cluster.Finish(command());
        stage.Cluster.Kill(stage.Cluster.Nodes[2], losesTail: false);

        // The first command runs before the others have noticed the failure.
        Assert.All(commands, command => stage.Cluster.Finish(command()));

        Assert.Equal(["n3"], stage.Await(stage.Admin.PatchBucketAsync(stage.Contact, On("names"), Timeout))
            .Unreached.Select(node => node.Name));
        stage.Fails<DynamoUnavailableException>(stage.SwitchAsync(isOn: false));
        stage.Fails<DynamoBadRequestException>(
            stage.Admin.PatchBucketAsync(stage.Contact, On("names").With(BucketOption.Fields[0], 2), Timeout));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void No_repeated_command_needs_an_absent_node_of_a_linked_site() => TwoSites.Run(sites =>
    {
        sites.Link();
        var (admin, contact) = (sites.East.Admin, sites.East.Contact);
        Func<Task>[] commands =
        [
            .. CommandsOf(admin, contact),
            () => admin.SetBucketDatacentersAsync(contact, "shared", ["east", "west"], Timeout),
        ];
        foreach (var command in commands) sites.Finish(command());
        sites.East.Cluster.Kill(sites.East.Cluster.Nodes[2], losesTail: false);
        sites.West.Cluster.Kill(sites.West.Cluster.Nodes[2], losesTail: false);
        sites.Wait(10);

        Assert.All(commands, command => sites.Finish(command()));
    });

    private static BucketPatch On(string bucket) => new BucketPatch(bucket).With(BucketOption.Linearizable, 1);

    private static Func<Task>[] CommandsOf(DynamoAdmin admin, NodeAddress contact) =>
    [
        () => admin.SetLinearizableAsync(contact, "names", isLinearizable: true, Timeout),
        () => admin.PatchBucketAsync(
            contact, On("stock").With(BucketOption.Fields[0], 3).With(BucketOption.Feed, 60_000), Timeout),
        () => admin.SetLinearizableAsync(contact, "plain", isLinearizable: false, Timeout),
        () => admin.SetBucketAsync(
            contact, "cache", BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins }, Timeout),
        () => admin.SetFeedAsync(contact, "users", TimeSpan.FromHours(2), Timeout),
        () => admin.DeclareIndexAsync(contact, "users", "city", new("city"), Timeout),
        () => admin.SetProtectedAsync(contact, "users", isProtected: true, Timeout),
        () => admin.SetStaleReadsAsync(contact, "users", isAllowed: true, Timeout),
        () => admin.GrantAsync(contact, new("token:shop", AccessRight.Read, "users"), Timeout),
        () => admin.SetDenyByDefaultAsync(contact, denies: false, Timeout),
    ];
}
