using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Tests.Support;

namespace Dynamo.Core.Tests.Membership;

public sealed class ClusterViewTests
{
    private static readonly ClusterView View = new(Given.N2, Given.State([.. new[] { Given.N1, Given.N2, Given.N3, Given.N4 }.Select(Up)]).WithRing(8), []);

    [Fact]
    public void The_node_itself_takes_part_first_and_the_first_of_the_preference_list_is_the_same_for_all()
    {
        var choice = View.ParticipantsOf(partition: 0, n: 3);
        Assert.Equal(Given.N1, choice.First);
        Assert.Equal([Given.N2, Given.N1, Given.N3], choice.Participants.Select(p => p.Node));
    }

    [Fact]
    public void The_others_are_asked_in_the_order_of_their_names_or_in_reverse_and_fallbacks_last()
    {
        // The walk of partition 2 is n3 n4 n1.
        var view = View with { Self = Given.N3 };
        Assert.Equal("n3 n1 n4", Asked(view, n: 3));
        var reversed = view with { IsReversed = true };
        Assert.Equal("n3 n4 n1", Asked(reversed, n: 3));
        Assert.Equal("n3 n1 n2", Asked(reversed with { Unreachable = [Given.N4] }, n: 3));

        static string Asked(ClusterView view, int n) => string.Join(' ', view.ParticipantsOf(partition: 2, n).Participants.Select(p => p.Node));
    }

    [Fact]
    public void Participants_are_chosen_once_for_each_n_and_anew_when_the_view_changes()
    {
        var choice = View.ParticipantsOf(partition: 0, n: 3);
        Assert.Same(choice, View.ParticipantsOf(partition: 0, n: 3));
        Assert.Single(View.ParticipantsOf(partition: 0, n: 1).Participants);

        var later = View with { Unreachable = [Given.N3] };
        Assert.Equal(new Participant(Given.N4, Given.N3), later.ParticipantsOf(partition: 0, n: 3).Participants[^1]);
        Assert.Equal(View, later with { Unreachable = [] });
    }

    private static Member Up(NodeId node) => Given.Member(node, new NodeAddress("127.0.0.1", 7100));
}
