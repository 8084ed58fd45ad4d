using System.Collections.Immutable;
using System.Globalization;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Links;

public sealed class FailoverTests
{
    private static readonly TimeSpan Now = TimeSpan.FromHours(1);

    // The links that sites a, b and c report: name, id, and Active, Seeding or Unlinked. "!": unreachable.
    [Theory]
    [InlineData("a1A b2A | a1A b2A", 0)]
    [InlineData("! a1A b2A | a1A b2A", 1)]
    [InlineData("a2S b1A | a2S b1A", 1)]
    [InlineData("! a1A b2S c3A | a1A b2S c3A | a1A b2S c3A", 2)]
    [InlineData("! a1A b2A | ", 0)]
    [InlineData("! | b1A c2A", 0)]
    [InlineData(" | ! a1A b2A", 1)]
    [InlineData("a1A b2A | a1U b2A", 1)]
    [InlineData("a1A b2A | a3A b2A", 1)]
    [InlineData("! a1A b2U | a1A b2A", 0)]
    [InlineData("a1A b2U | a1U b2A", 0)]
    public void The_first_reachable_site_with_the_data_is_chosen(string sites, int expected) =>
        Assert.Equal(expected, Failover.Choose([.. sites.Split('|').Select(ViewOf)], null, Now).Site);

    // Each site is Healthy and settled, Recovering, Failing or Unreachable. A number is the age in seconds of its recovery
    // points, and one after "w" that of the client's last write there. Routes: "b", or "b>a5" for a failback begun 5 s ago.
    [Theory]
    [InlineData("F1 H1", "a", "b")]
    [InlineData("F1 R99", "a", "b")]
    [InlineData("F1 F1", "a", "a")]
    [InlineData("F1 F1", "b", "b")]
    [InlineData("F1 U1", "b", "a")]
    [InlineData("R99 U1w1", "b", "a")]
    [InlineData("U1 H99 H1", "a", "c")]
    [InlineData("R1 H1", "b", "b")]
    [InlineData("H11 H1", "b", "b")]
    [InlineData("H H1", "b", "b")]
    [InlineData("H9 H1w0", "b", "b>a0")]
    [InlineData("H3 H1w2", "b>a2", "b>a2")]
    [InlineData("H2 H1w2", "b>a2", "a")]
    [InlineData("H1 H1w1", "b>a2", "b!")]
    [InlineData("H11 H1", "b>a9", "b!")]
    [InlineData("F1 H1", "b>a2", "b!")]
    [InlineData("H1 H1", "b!", "b!")]
    [InlineData("H5 H1w3 H1", "c", "c>b0")]
    [InlineData("H5 U1w3 H1", "c", "c>a0")]
    public void A_client_leaves_a_worse_site_at_once_and_returns_to_one_that_has_caught_up(string sites, string from, string to)
    {
        var links = ViewOf("a1A b2A c3A", 0).Links;
        var views = sites.Split(' ').Select((text, i) => (Parts: text[1..].Split('w'), Kind: text[0], i)).Select(site => new SiteView(
            $"{(char)('a' + site.i)}", links, site.Kind switch { 'F' => SiteHealth.Failing, 'U' => SiteHealth.Unreachable, _ => default })
        {
            IsSettled = site.Kind == 'H',
            At = Now,
            Received = links.Datacenters.Keys.Where(_ => site.Parts[0] != "").ToImmutableDictionary(name => name, _ => Ago(site.Parts[0])),
            LastWrite = site.Parts is [_, var age] ? Ago(age) : null,
        });
        Assert.Equal(RouteOf(to), Failover.Choose([.. views], RouteOf(from), Now));

        static TimeSpan Ago(string seconds) => Now - TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture));

        static SiteRoute RouteOf(string text) => new(text[0] - 'a')
        {
            Failback = text.Contains('>') ? (text[2] - 'a', Ago(text[3..])) : null,
            RetryAt = text.Contains('!') ? Now + Failover.RetryPause : null,
        };
    }

    // A round a second. "-": no request; ".": all succeed; a digit: so many tenths fail; "U": no node responds.
    // The result has the health after each round: "." settled, "r" healthy but not settled, Failing, Unreachable.
    [Theory]
    [InlineData("..333.......", "............")]
    [InlineData("9-----9.9-----9", "...............")]
    [InlineData("1111111--------", "......FFFFrrr..")]
    [InlineData("9--9--9--------", "......FFFFrrr..")]
    [InlineData("UUU.UUUU....", ".......Urrr.")]
    [InlineData("UUUU....UUUU........", "...Urrr....Urrrrrrr.")]
    public void Failures_must_last_and_a_relapse_doubles_the_hold(string rounds, string expected)
    {
        var monitor = new SiteMonitor();
        Assert.Equal(expected, string.Concat(rounds.Select((round, i) =>
        {
            var writes = char.IsDigit(round) ? new RequestCounts(10, round - '0') : new RequestCounts(round == '.' ? 10 : 0, 0);
            monitor.EndRound(reads: new RequestCounts(1000, 0), writes, TimeSpan.FromSeconds(i));
            if (round != 'U') monitor.Reached();
            var (health, isSettled) = monitor.Judge(HashRing.None, 3, TimeSpan.FromSeconds(i));
            return isSettled ? '.' : "rFU"[(int)health];
        })));
    }

    [Theory]
    [InlineData("n3 n4", "", false)]
    [InlineData("n3 n4 n5", "", true)]
    [InlineData("n3 n4 n5", "n4", false)]
    public void A_site_fails_while_a_partition_has_no_primary(string suspects, string responding, bool isFailing)
    {
        var monitor = new SiteMonitor();
        if (responding != "") monitor.Responded(new NodeId(responding));
        monitor.Suspect(Nodes(suspects));
        var ring = new HashRing(1, [Nodes("n1 n2 n3"), Nodes("n3 n4 n5")]);
        Assert.Equal(isFailing, monitor.Judge(ring, 3, Now).Health == SiteHealth.Failing);

        static ImmutableArray<NodeId> Nodes(string names) => [.. names.Split(' ').Select(name => new NodeId(name))];
    }

    private static SiteView ViewOf(string text, int index) => new(
        $"{(char)('a' + index)}",
        text.Split([' ', '!'], StringSplitOptions.RemoveEmptyEntries).Aggregate(LinkState.Empty, (links, entry) =>
            links.With(entry[..1], new Datacenter(entry[1], (LinkStatus)"SAU".IndexOf(entry[2]), "a", new(1, [])))),
        text.Contains('!') ? SiteHealth.Unreachable : SiteHealth.Healthy);
}
