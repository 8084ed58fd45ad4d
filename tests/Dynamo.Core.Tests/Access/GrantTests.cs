using System.Text;
using Dynamo.Core.Access;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Tests.Access;

public sealed class GrantTests
{
    private const string Shop = "token:shop";
    private static readonly ClusterState Raised = ClusterState.Empty with { Header = new(FeatureLevel.V090) };
    private static readonly Grant Carts = new(Shop, AccessRight.Write, "carts"),
        Revoked = Carts with { Right = AccessRight.None };

    [Theory]
    [InlineData("carts", "k", AccessRight.Write)]
    [InlineData("carts2", "k", AccessRight.None)]
    [InlineData("Carts", "k", AccessRight.None)]
    [InlineData("in", "k", AccessRight.Read)]
    [InlineData("invoices", "k", AccessRight.Read)]
    [InlineData("indexes.east", "carts by-owner 1 cursor", AccessRight.Write)]
    [InlineData("indexes.east", "in!20box by-owner 1 cursor", AccessRight.Read)]
    [InlineData("indexes.east", "carts!20old by-owner 1 cursor", AccessRight.None)]
    [InlineData("indexes.east", "carts", AccessRight.None)]
    [InlineData("indexes.east", "in!zz x", AccessRight.None)]
    [InlineData("indexes.east", "in! x", AccessRight.None)]
    [InlineData("indexes.east", "", AccessRight.None)]
    [InlineData("indexes.west", "carts by-owner 1 cursor", AccessRight.None)]
    public void A_right_follows_the_bucket_or_the_first_part_of_an_index_key(string bucket, string key, AccessRight expected)
    {
        var rights = RightsOf(Apply(Raised, new([Carts, new(Shop, AccessRight.Read, "in", GrantScope.Prefix)])))!;
        foreach (var right in new[] { AccessRight.Read, AccessRight.Write })
            Assert.Equal(expected >= right, rights.Allows(right, bucket, Encoding.UTF8.GetBytes(key)));
    }

    [Fact]
    public void Only_a_credential_that_never_had_a_grant_follows_the_default()
    {
        var state = Apply(Apply(Raised, new([Carts])), new([Revoked]));
        Assert.Equal("token:shop has no read access to bucket carts", RightsOf(state)?.WhyNot(AccessRight.Read, "carts"));
        Assert.Null(RightsOf(state, "token:other"));
        state = Apply(state, new([], DeniesByDefault: true));
        Assert.False(RightsOf(state, "token:other")?.Sees("carts"));
        Assert.Null(RightsOf(Apply(state, new([], DeniesByDefault: false)), "token:other"));
    }

    [Fact]
    public void A_revocation_beats_a_simultaneous_grant_any_earlier_ones_and_a_restore()
    {
        var granted = Apply(Raised, new([Carts]), nowMs: 100);
        var revoked = Apply(granted, new([Revoked]), nowMs: 200);
        ClusterState[] rivals =
        [
            Apply(granted, new([Carts]), nowMs: 200),
            Apply(Apply(granted, new([Carts]), nowMs: 150), new([Carts]), nowMs: 160),
            Apply(Raised, new([Carts], IsRestore: true), nowMs: 900),
        ];
        foreach (var merged in rivals.SelectMany(rival => new[] { rival.Merge(revoked), revoked.Merge(rival) }))
            Assert.Equal([Revoked], GrantEntries.All(merged.Entries));
        // A clock that is behind delays no later change.
        Assert.Equal([Carts], GrantEntries.All(Apply(revoked, new([Carts]), nowMs: 5).Entries));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("token:")]
    [InlineData("token:two words")]
    [InlineData("cert:shop")]
    [InlineData("cert:ca/sh\nop")]
    public void An_invalid_credential_refuses_the_whole_change(string credential)
    {
        var (state, refused) = new GrantChange([Carts, Carts with { Credential = credential }]).ApplyTo(Raised, 0);
        Assert.StartsWith("a credential", refused, StringComparison.Ordinal);
        Assert.Same(Raised, state);
    }

    [Fact]
    public void At_the_limit_grants_can_still_be_revoked()
    {
        var full =
            Apply(Raised, new([.. Enumerable.Range(0, GrantChange.MaxGrants).Select(i => Carts with { Name = $"{i}" })]));
        Assert.Contains("limit", new GrantChange([Carts]).ApplyTo(full, 0).Refused, StringComparison.Ordinal);
        Assert.Contains("has no grant", new GrantChange([Revoked]).ApplyTo(full, 0).Refused, StringComparison.Ordinal);
        Assert.False(RightsOf(Apply(full, new([Revoked with { Name = "7" }])))?.Sees("7"));
    }

    private static Rights? RightsOf(ClusterState state, string credential = Shop) =>
        new AccessPolicy(state.Entries, "east").RightsOf(credential);

    private static ClusterState Apply(ClusterState state, GrantChange change, long nowMs = 0)
    {
        var (changed, refused) = change.ApplyTo(state, nowMs);
        Assert.Null(refused);
        return changed;
    }
}
