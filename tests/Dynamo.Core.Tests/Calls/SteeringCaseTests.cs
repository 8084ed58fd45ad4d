using Dynamo.Core.Calls;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Tests.Requests;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Tests.Calls;

/// <summary>Cases/steering.txt: the nodes' latencies, and where a request then goes.</summary>
public sealed class SteeringCaseTests
{
    private static readonly StorageKey Key = StorageKey.Of("k");
    private readonly Router _router = new(probeTimeout: TimeSpan.FromSeconds(1), backOff: TimeSpan.FromSeconds(2));
    private readonly Surroundings _around = new();
    private readonly Dictionary<NodeId, long> _lastIds = [];
    private TimeSpan _now;
    private long _lastId;

    public static TheoryData<string> Cases => [.. Case.Read("steering.txt").Select(c => c.Title)];

    [Theory]
    [MemberData(nameof(Cases))]
    public void Steer(string title)
    {
        Change(["ring", "n1", "n2", "n3", "n4"]);
        foreach (var node in _around.View.State.Members.Keys) _router.Reach.Heard(node);
        Case.Read("steering.txt").Single(c => c.Title == title).Run(Change, words => words switch
        {
            [var node, "coordinates", var request] => Coordinate(node, SteeringOf(request)),
            ["shares", "with", var node] =>
                Route(_router.Sharing(Key, n: 3, other => new Backlog(other.Name == node ? 1 : 0), inFlight: 64, _now)),
            [var request] => Route(_router.Next(Key, [], SteeringOf(request), _now)),
            _ => throw new FormatException(string.Join(' ', words)),
        });
    }

    private Steering? SteeringOf(string request) => request == "get"
        ? Steering.OfGet(_around.Rules)
        : Steering.OfPut(_around.Rules, isConditional: request == "conditional", isPlain: request != "update");

    private string Route(NodeId? node)
    {
        if (_router.Lags.TakeProbe(_now) is not { } probed || probed == node) return $"{node}";
        Send(probed);
        return $"{node}; probe {probed}";
    }

    private string Coordinate(string node, Steering? steering)
    {
        _around.Change(["self", node]);
        var put = new PutCoordination(Key, _around.Rules, CausalContext.Empty, TimeSpan.MaxValue, _around.View);
        return steering is { } allowed && put.Detour(allowed, _router.Lags, _now, _around.View) is { } peer ? $"{peer}" : "itself";
    }

    private void Send(NodeId node) => Assert.True(_router.Lags.Sent(node, _lastIds[node] = ++_lastId, _now));

    private void Change(string[] words)
    {
        switch (words)
        {
            case ["wait", var ms]: _now += TimeSpan.FromMilliseconds(int.Parse(ms)); break;
            case [var node, "hangs"]: Send(new NodeId(node)); break;
            case [var node, "responds"]: _router.Lags.Answered(_lastIds[new NodeId(node)], _now); break;
            case [var node, "takes", .. var latencies]:
                foreach (var step in latencies.SelectMany(ms => new string[][] { [node, "hangs"], ["wait", ms], [node, "responds"] }))
                    Change(step);
                break;
            default:
                _around.Change(words);
                _router.TryUse(new NodeId("n1"), _around.View.State, _around.View.Unreachable);
                break;
        }
    }
}
