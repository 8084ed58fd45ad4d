using Dynamo.Core.Calls;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Tests.Identity;
using static Dynamo.Core.Calls.SightingVerdict;

namespace Dynamo.Core.Tests.Calls;

public sealed class HomeClusterTests
{
    private static readonly ClusterState Production = Clusters.Of(1, "abc"), Staging = Clusters.Of(2, "xyz");

    private readonly HomeCluster _home = new(TimeSpan.FromSeconds(1));
    private string _contacts = "abc";

    [Fact]
    public void A_cluster_that_lists_all_contacts_is_used_at_once() => Assert.Equal(Home, See(Production, 'a'));

    [Fact]
    public void Contacts_of_two_clusters_are_refused_until_one_stops()
    {
        _contacts = "ax";
        Assert.Equal([Undecided, Other], [See(Production, 'a'), See(Staging, 'x')]);
        Assert.Equal(
            "the contacts belong to different clusters: 'c' (id 1) at a:1, b:1, c:1; 'c' (id 2) at x:1, y:1, z:1", _home.Conflict);

        Assert.Equal([Undecided, Home], [See(Production, 'a', 5), See(Production, 'a', 6)]);
        Assert.Null(_home.Conflict);
    }

    [Fact]
    public void A_stranger_at_a_member_s_address_loses_to_the_cluster_that_lists_it()
    {
        Assert.Equal([Undecided, Home], [See(Clusters.Of(2, "cxy"), 'c'), See(Production, 'a')]);
        Assert.Equal(1, _home.Home!.Identity.Founding);
    }

    [Fact]
    public void A_rival_beside_a_living_home_has_the_members_asked_once_in_a_timeout()
    {
        var rival = Clusters.Of(2, "abc");
        See(Production, 'a');

        Assert.Equal(NewRival, See(rival, 'c', 1));
        _home.Responded(Clusters.AddressesOf("a").Single());

        Assert.Equal([Other, NewRival], [See(rival, 'c', 1.2), See(rival, 'c', 2)]);
    }

    [Fact]
    public void A_waiting_node_is_used_only_until_a_cluster_responds()
    {
        var waiting = ClusterState.Empty.With(Clusters.MemberAt('a'));
        Assert.Equal([Undecided, Home], [See(waiting, 'a'), See(waiting, 'a', 1)]);
        Assert.Equal([Home, Other], [See(Production, 'b', 2), See(waiting, 'a', 9)]);
    }

    [Theory]
    [InlineData("c", 2, "abc", Other)] // A rebuild.
    [InlineData("renamed", 1, "abc", Successor)]
    [InlineData("renamed", 1, "cxy", Other)]
    [InlineData("c", 2, "cxy", Other)]
    [InlineData("other", 2, "abc", Other)]
    internal void A_silent_cluster_is_followed_only_under_its_id_and_at_most_contacts(
        string name, long id, string nodes, SightingVerdict verdict)
    {
        See(Production, 'a');
        var rival = Clusters.Of(id, nodes);
        Assert.Equal([NewRival, Other, verdict], [See(rival, 'c', 1, name), See(rival, 'c', 1.5, name), See(rival, 'c', 2, name)]);
    }

    [Theory]
    [InlineData(true, true, "c", Successor)]
    [InlineData(true, true, "other", Other)]
    [InlineData(true, false, "c", Other)]
    [InlineData(false, true, "c", Other)]
    internal void A_cluster_in_memory_is_followed_by_another_in_memory(
        bool isHomeInMemory, bool isRivalInMemory, string name, SightingVerdict verdict)
    {
        See(Production, 'a', isInMemory: isHomeInMemory);
        See(Production, 'b');
        See(Clusters.Of(2, "abc"), 'c', 1, name, isRivalInMemory);

        Assert.Equal(verdict, See(Clusters.Of(2, "abc"), 'c', 2, name, isRivalInMemory));
    }

    [Fact]
    public void A_stranger_is_named_with_both_ids_until_the_home_cluster_responds()
    {
        See(Production, 'a');
        See(Clusters.Of(2, "abc"), 'c', 1);
        Assert.Null(_home.Conflict);

        See(Clusters.Of(2, "abc"), 'c', 2);
        Assert.StartsWith(
            "this client's cluster 'c' (id 1) at a:1, b:1, c:1 does not respond, and another cluster does: 'c' (id 2) at a:1",
            _home.Conflict, StringComparison.Ordinal);

        _home.Responded(Clusters.MemberAt('a').Address);
        Assert.Null(_home.Conflict);
    }

    [Fact]
    public void A_rival_is_reported_once_and_not_followed_while_a_member_responds()
    {
        See(Production, 'a');
        foreach (var second in Enumerable.Range(1, 3))
        {
            Assert.Equal(NewRival, See(Clusters.Of(2, "abc"), 'c', 2 * second));
            Assert.Equal(second == 1 ? 1 : 0, _home.Responded(Clusters.MemberAt('a').Address).Count);
        }
    }

    [Fact]
    public void A_rival_is_awaited_until_the_timeout_or_a_member_s_response()
    {
        See(Production, 'a');
        See(Clusters.Of(2, "abc"), 'c', 1);
        Assert.Equal([true, false], [_home.AwaitsHome(TimeSpan.FromSeconds(1.9)), _home.AwaitsHome(TimeSpan.FromSeconds(2))]);

        _home.Responded(Clusters.MemberAt('a').Address);
        Assert.False(_home.HasRival);
    }

    private SightingVerdict See(
        ClusterState state, char node, double seconds = 0, string name = "c", bool isInMemory = false)
    {
        var seen = new ClusterSighting(name, new($"{node}"), state) { IsInMemory = isInMemory };
        var verdict = _home.Judge(seen, [.. Clusters.AddressesOf(_contacts)], TimeSpan.FromSeconds(seconds));
        if (verdict is Home or Successor) _home.Use(seen);
        return verdict;
    }
}
