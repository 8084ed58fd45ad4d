using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Polls a quorum of one data centre's nodes for their links, and all nodes after a round without a quorum. One node is also
/// asked which of its peers are down, and these are polled too.
/// </summary>
internal sealed class SiteProbe(SiteConnection site, SiteChoice choice, DynamoClientOptions options)
    : UntypedActor, IWithTimers
{
    // An outage is detected before the first request that it hits has timed out.
    private const int RoundsPerTimeout = SiteMonitor.RoundsUntilUnreachable + 2;
    private const double MinRoundMs = 50;

    private readonly Dictionary<NodeId, Response> _responses = [];
    private readonly SiteMonitor _monitor = new();
    private readonly TimeSpan _round = TimeSpan.FromMilliseconds(Math.Max(
        Math.Min(options.AttemptTimeout.TotalMilliseconds / 2, options.Timeout.TotalMilliseconds / RoundsPerTimeout), MinRoundMs));

    private SiteView _view = new(null, LinkState.Empty, SiteHealth.Unreachable);
    private ulong _stateHash;

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(SiteConnection site, SiteChoice choice, DynamoClientOptions options) =>
        Akka.Actor.Props.Create(() => new SiteProbe(site, choice, options));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("round", Due.Round, _round);
        site.WhenConnected.PipeTo(Self, success: () => Due.Connected);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Due.Connected:
                _monitor.Reached();
                Poll();
                break;
            case Due.Round:
                EndRound();
                Poll();
                break;
            case Response when site.Stranger is not null: break;
            case Response response when site.Directory is { } directory:
                _monitor.Responded(response.Report.Node);
                if (_responses.Count < QuorumOf(directory)) _responses[response.Report.Node] = response;
                if (_responses.Count >= QuorumOf(directory)) Reached(directory);
                break;
            case StrangerLinks links: choice.Introduce(site, links.Stranger, links.State); break;
            case ClusterDirectory changed:
                _stateHash = changed.StateHash;
                _monitor.Suspect(changed.Unreachable);
                break;
            case DirectoryUnchanged same: _monitor.Suspect(same.Unreachable); break;
            case Due.NoResponse: break;
            default: Unhandled(message); break;
        }
    }

    private static int QuorumOf(ClusterDirectory directory) =>
        Math.Min(Math.Max(directory.Defaults.Quorum.R, directory.Defaults.Quorum.W), directory.State.Present.Count());

    private void EndRound()
    {
        var (reads, writes) = choice.TakeCounts(site);
        _monitor.EndRound(reads, writes, Now);
        if (!_monitor.IsUnreachable) return;
        // The first nodes to return do not know yet which of their peers are still down.
        _monitor.Suspect(site.Directory?.State.Present.Select(member => member.Id) ?? []);
        Report();
    }

    private void Poll()
    {
        if (site.Directory is not { } directory) return;
        if (site.Stranger is { } stranger)
        {
            AskStranger(stranger);
            return;
        }
        var (present, quorum) = (directory.State.Present, _responses.Keys.ToHashSet());
        var asksAll = quorum.Count < QuorumOf(directory);
        _responses.Clear();
        _view = _view with { Name = directory.ClusterName };
        foreach (var member in present.Where(m => asksAll || quorum.Contains(m.Id) || _monitor.IsSuspect(m.Id))) Ask(member);
        if (present.FirstOrDefault(member => quorum.Contains(member.Id)) is { } witness)
            NodePaths.GossiperAt(Context.System, witness.Address).Tell(new DirectoryRequest(_stateHash));
    }

    // Reports carry no request id, and a late one must not pass for the response to a later request.
    private void Ask(Member member)
    {
        var sentAt = Now;
        NodePaths.LinksAt(Context.System, member.Address)
            .Ask<LinkReport>(new LinkReportRequest(true), _round * RoundsPerTimeout)
            .PipeTo(Self, success: report => new Response(report, sentAt), failure: _ => Due.NoResponse);
    }

    // Its responses do not count, so the site becomes unreachable. Its links must not retire another site.
    private void AskStranger(ClusterDirectory stranger)
    {
        _responses.Clear();
        _view = _view with { Links = LinkState.Empty };
        NodePaths.LinksAt(Context.System, stranger.State.Members[stranger.Node].Address)
            .Ask<LinkReport>(new LinkReportRequest(true), _round * RoundsPerTimeout)
            .PipeTo(Self, success: report => new StrangerLinks(stranger, report.State), failure: _ => Due.NoResponse);
    }

    private void Reached(ClusterDirectory directory)
    {
        _monitor.Reached();
        var received = from response in _responses.Values
                       from link in response.Report.Links
                       where link.Received is not null
                       group link.Received!.Value.At + ClockShift.Of(response.SentAt, response.Report.Now, Now).Min by link.Peer;
        _view = _view with
        {
            Name = directory.ClusterName,
            Links = _responses.Values.Aggregate(LinkState.Empty, (all, one) => all.Merge(one.Report.State)),
            Received = received.ToImmutableDictionary(peer => peer.Key, peer => peer.Max()),
        };
        Report();
    }

    private void Report()
    {
        var directory = site.Directory;
        var (health, isSettled) = _monitor.Judge(
            directory?.State.Ring.Serving ?? HashRing.None, directory?.Defaults.Quorum.N ?? 0, Now);
        choice.Report(site, _view with { Health = health, IsSettled = isSettled, At = Now });
    }

    private sealed record Response(LinkReport Report, TimeSpan SentAt);

    private sealed record StrangerLinks(ClusterDirectory Stranger, LinkState State);

    private enum Due
    {
        Connected,
        Round,
        NoResponse,
    }
}
