using System.Collections.Immutable;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Tests.Requests;
using Dynamo.Tests.Support;

namespace Dynamo.Core.Tests.Membership;

/// <summary>Runs Cases/lifecycle.txt.</summary>
public sealed class LifecycleTests
{
    private Lifecycle _life = new(Phase.CheckingName, Members("b", "c"), TimeoutMs: 1000);
    private long _nowMs;

    public static TheoryData<string> Cases => [.. Case.Read("lifecycle.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Node(string title) => Case.Read("lifecycle.txt").Single(c => c.Title == title).Run(words => Apply(words), Apply);

    private string Apply(string[] words)
    {
        if (words is ["claim"]) return $"{_life.Claim}";
        if (words is ["tick", var ms]) _nowMs = long.Parse(ms);
        _life = words is ["alone"] ? _life with { Asked = [] } : EventsOf(words).Aggregate(_life, (life, e) => life.Next(e, _nowMs));
        return words[0] == "tick" && _life.ToAsk is { } member ? $"{_life.Phase}, ask {member.Id}" : $"{_life.Phase}";
    }

    private static LifeEvent[] EventsOf(string[] words) => words switch
    {
        ["tick", _] => [new LifeEvent.Tick()],
        ["name-free"] => [new LifeEvent.NameIsFree()],
        ["name-taken"] => [new LifeEvent.NameIsTaken()],
        ["marks", var name] => [new LifeEvent.Marks(new NodeId(name))],
        ["delta", var name] => [new LifeEvent.Delta(new NodeId(name), IsLast: true)],
        ["rejected-by", var share] => [new LifeEvent.Rejections(AreMajority: share == "most")],
        ["ack"] => [new LifeEvent.Ack()],
        ["asked-by", var name] => [new LifeEvent.AskedBy(new NodeId(name))],
        ["paused", .. var names] => [new LifeEvent.Paused(Members(names), WereReachable: true)],
        ["paused-while-down", .. var names] => [new LifeEvent.Paused(Members(names), WereReachable: false)],
        ["refused", .. var names] => [new LifeEvent.Refused(Members(names), HasLeft: false)],
        ["refused-after-leaving"] => [new LifeEvent.Refused([], HasLeft: true)],
        ["rounds", var count] => [.. Enumerable.Repeat(new LifeEvent.RoundBegan(), int.Parse(count))],
        ["refused-rounds", var count] => [.. EventsOf(["rounds", count]).SelectMany(round => EventsOf(["refused"]).Prepend(round))],
        _ => throw new FormatException(string.Join(' ', words)),
    };

    private static ImmutableArray<Member> Members(params string[] names) =>
        [.. names.Select(name => Given.Member(new NodeId(name), new NodeAddress(name, 1)))];
}
