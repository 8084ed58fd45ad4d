using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Tests.Requests;
using Dynamo.Tests.Support;

namespace Dynamo.Core.Tests.Membership;

/// <summary>Runs Cases/mode.txt.</summary>
public sealed class NodeModeTests
{
    private NodeMode _mode = NodeMode.Serving;

    public static TheoryData<string> Cases => [.. Case.Read("mode.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Mode(string title) => Case.Read("mode.txt").Single(c => c.Title == title).Run(
        words => throw new FormatException(words[0]), words => words is ["adopt"] ? Adopt() : Apply(words[0]));

    private static string Words(string otherwise, params (bool Holds, string Word)[] facts) =>
        string.Join(' ', facts.Where(fact => fact.Holds).Select(fact => fact.Word).DefaultIfEmpty(otherwise));

    private string Apply(string happened)
    {
        _mode = _mode.Next(Enum.Parse<ModeEvent>(happened));
        return Words(
            "serves", (_mode.SeemsDrained, "seems-drained"), (_mode.IsDrained, "drained"), (_mode.IsStopping, "stopping"),
            (_mode.IsHandingOff, "refuses-writes"), (_mode.RenewsStore, "renews"), (_mode.HasFailed, "failed"));
    }

    private string Adopt()
    {
        var self = Given.Member(Given.N1, new NodeAddress("n1", 1));
        var marked = ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V0130, 1)).With(self).With(CleanStops.MarkOf(self));

        var (successor, state) = _mode.EndFormerStop(self, StopNotices.Give(marked, self.Id));

        Assert.Equal(successor, state.Members[self.Id]);
        return Words("nothing", (StopNotices.IsGiven(state, self.Id), "notice"), (StopNotices.HasStopped(state, self.Id), "mark"));
    }
}
