using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Polls a quorum of one data centre's nodes for their links, and all nodes after a round without a quorum.
/// </summary>
internal sealed class SiteProbe(CompletionQueue site, SiteChoice choice, DynamoClientOptions options)
    : UntypedActor, IWithTimers
{
    // Counting rounds, not time, keeps a pause of the client from looking like an outage.
    private const int RoundsUntilUnreachable = 4;

    // An outage is detected before the first request that it hits has timed out.
    private const int RoundsPerTimeout = RoundsUntilUnreachable + 2;
    private const double MinRoundMs = 50;

    private readonly Dictionary<NodeId, LinkState> _responses = [];
    private SiteView _view = new(null, LinkState.Empty, IsReachable: false);
    private int _silentRounds;

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(CompletionQueue site, SiteChoice choice, DynamoClientOptions options) =>
        Akka.Actor.Props.Create(() => new SiteProbe(site, choice, options));

    protected override void PreStart()
    {
        var ms = Math.Min(options.AttemptTimeout.TotalMilliseconds / 2, options.Timeout.TotalMilliseconds / RoundsPerTimeout);
        Timers.StartPeriodicTimer("round", Due.Round, TimeSpan.FromMilliseconds(Math.Max(ms, MinRoundMs)));
        site.WhenConnected.PipeTo(Self, success: () => Due.Connected);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due.Connected:
                _silentRounds = 0;
                Poll();
                break;
            case Due.Round:
                if (++_silentRounds >= RoundsUntilUnreachable) choice.Report(site, _view with { IsReachable = false });
                Poll();
                break;
            case LinkReport report when site.Directory is { } directory:
                if (_responses.Count < QuorumOf(directory)) _responses[report.Node] = report.State;
                if (_responses.Count >= QuorumOf(directory)) Reached(directory);
                break;
            default: Unhandled(message); break;
        }
    }

    private static int QuorumOf(ClusterDirectory directory) =>
        Math.Min(Math.Max(directory.Defaults.Quorum.R, directory.Defaults.Quorum.W), directory.State.Present.Count());

    private void Poll()
    {
        if (site.Directory is not { } directory) return;
        var asksAll = _responses.Count < QuorumOf(directory);
        var members = directory.State.Present.Where(member => asksAll || _responses.ContainsKey(member.Id)).ToArray();
        _responses.Clear();
        _view = _view with { Name = directory.ClusterName };
        // Older nodes have no links, and cannot read the request.
        if (directory.State.Level < FeatureLevel.V060) Reached(directory);
        else foreach (var member in members)
            NodePaths.LinksAt(Context.System, member.Address).Tell(new LinkReportRequest(true));
    }

    private void Reached(ClusterDirectory directory)
    {
        var links = _responses.Values.Aggregate(LinkState.Empty, (all, one) => all.Merge(one));
        (_silentRounds, _view) = (0, new SiteView(directory.ClusterName, links, IsReachable: true));
        choice.Report(site, _view);
    }

    private enum Due
    {
        Connected,
        Round,
    }
}
