using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Membership;

/// <summary>The rules of whom a node gossips with.</summary>
public sealed class AdmissionTests
{
    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly ClusterState Two = ClusterState.Empty.With(Of(A)).With(Of(B));
    private static readonly ImmutableArray<AgreedSetting> Settings = Pairs("dynamo.ring.partitions=256 dynamo.bucket.n=3 dynamo.bucket.r=2 dynamo.limits.value-bytes=100");
    private readonly Admission _admission = new("one", new ClusterSeal(Bytes("secret")), Settings);

    // ---- strangers

    [Theory]
    [InlineData("one", "secret", null)]
    [InlineData("two", "secret", Refusal.OtherCluster)]
    [InlineData("one", "another", Refusal.OtherSecret)]
    [InlineData("two", "another", Refusal.OtherCluster)]
    internal void A_peer_of_another_cluster_or_secret_is_refused(string cluster, string secret, Refusal? refused) =>
        Assert.Equal(refused, _admission.WhyNot(Origin(B, cluster, secret), isAnswer: true, Two));

    [Fact]
    public void A_gone_node_is_refused_except_its_answer_in_a_round()
    {
        var left = Two.With(Of(B) with { Status = MemberStatus.Left });
        Assert.Equal(Refusal.Gone, _admission.WhyNot(Origin(B), isAnswer: false, left));
        Assert.Null(_admission.WhyNot(Origin(B), isAnswer: true, left));
    }

    // ---- seals

    [Fact]
    public void A_seal_is_the_same_for_the_same_secret_and_node_only()
    {
        var seal = new ClusterSeal(Bytes("secret"));
        Assert.Equal(seal.Of("one", A, 1), new ClusterSeal(Bytes("secret")).Of("one", A, 1));
        ulong[] others = [seal.Of("two", A, 1), seal.Of("one", B, 1), seal.Of("one", A, 2), new ClusterSeal(Bytes("another")).Of("one", A, 1), 0];
        Assert.DoesNotContain(seal.Of("one", A, 1), others);
        Assert.Equal(others.Length, others.Distinct().Count());
    }

    // ---- settings

    [Theory]
    [InlineData("dynamo.ring.partitions=256 dynamo.bucket.n=3 dynamo.bucket.r=2 dynamo.limits.value-bytes=100", "", "")]
    [InlineData("dynamo.ring.partitions=64", "dynamo.ring.partitions is 256 on a and 64 on b", "")]
    [InlineData("dynamo.bucket.n=2", "dynamo.bucket.n is 3 on a and 2 on b", "")]
    [InlineData("dynamo.bucket.r=1 dynamo.limits.value-bytes=9", "", "dynamo.bucket.r is 2 on a and 1 on b, dynamo.limits.value-bytes is 100 on a and 9 on b")]
    [InlineData("dynamo.bucket.n=2 dynamo.bucket.r=1", "dynamo.bucket.n is 3 on a and 2 on b", "dynamo.bucket.r is 2 on a and 1 on b")]
    [InlineData("", "", "")]
    [InlineData("dynamo.of-a-later-version=1", "", "")]
    public void Settings_that_differ_are_named_with_both_values(string theirs, string refused, string warned)
    {
        var differences = _admission.Compare(Origin(B), Pairs(theirs));
        Assert.Equal(refused, Agreement.InWords(differences.Where(d => d.IsRefused), A, B));
        Assert.Equal(warned, Agreement.InWords(differences.Where(d => !d.IsRefused), A, B));
        Assert.Equal(refused.Length > 0 ? Refusal.OtherSettings : null, _admission.WhyNot(Origin(B), isAnswer: true, Two));
    }

    [Fact]
    public void A_peer_is_admitted_again_with_the_next_incarnation_or_equal_settings()
    {
        _admission.Compare(Origin(B), Pairs("dynamo.bucket.n=2"));
        Assert.Equal(Refusal.OtherSettings, _admission.WhyNot(Origin(B), isAnswer: false, Two));
        Assert.Null(_admission.WhyNot(Origin(B, incarnation: 2), isAnswer: false, Two));
        _admission.Compare(Origin(B), Pairs("dynamo.bucket.n=3"));
        Assert.Null(_admission.WhyNot(Origin(B), isAnswer: false, Two));
    }

    // ---- being refused

    [Theory]
    [InlineData(NameClaim.Begun, 9, NameClaim.Member, 1, true)] // Members gossip with the other one: it stays, whatever its incarnation.
    [InlineData(NameClaim.Alone, 9, NameClaim.Member, 1, true)]
    [InlineData(NameClaim.Begun, 9, NameClaim.Alone, 1, true)] // The only node of its cluster, and one that has just begun.
    [InlineData(NameClaim.Member, 1, NameClaim.Begun, 9, false)]
    [InlineData(NameClaim.Member, 5, NameClaim.Member, 6, true)] // Both are members, as after a cut: the later incarnation stays.
    [InlineData(NameClaim.Member, 6, NameClaim.Member, 5, false)]
    [InlineData(NameClaim.Begun, 5, NameClaim.Begun, 6, true)]
    [InlineData(NameClaim.Member, 5, NameClaim.Member, 5, true)] // The address decides.
    internal void Of_two_live_nodes_with_one_name_exactly_one_goes(NameClaim claim, long incarnation, NameClaim othersClaim, long othersIncarnation, bool goes)
    {
        var (own, other) = (Of(A) with { Incarnation = incarnation }, Of(A) with { Incarnation = othersIncarnation, Address = new NodeAddress("z", 1) });
        Assert.Equal(goes, new NameHolder(other.Address, othersIncarnation, othersClaim).Outranks(own, claim));
        Assert.Equal(!goes, new NameHolder(own.Address, incarnation, claim).Outranks(other, othersClaim));
    }

    private static Origin Origin(NodeId node, string cluster = "one", string secret = "secret", long incarnation = 1, int protocol = NodeProtocol.Current) =>
        new(cluster, node, incarnation, protocol, new ClusterSeal(Bytes(secret)).Of(cluster, node, incarnation));

    private static ImmutableArray<byte> Bytes(string text) => [.. System.Text.Encoding.UTF8.GetBytes(text)];

    private static ImmutableArray<AgreedSetting> Pairs(string text) =>
        [.. text.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(p => p.Split('=')).Select(p => new AgreedSetting(p[0], p[1]))];

    private static Member Of(NodeId id) => new(id, new NodeAddress(id.Name, 1), 1, MemberStatus.Up, "", 1);
}
