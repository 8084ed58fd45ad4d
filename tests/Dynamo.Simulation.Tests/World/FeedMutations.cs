using Dynamo.Core.Feeds;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of feeds in the messages that a consumer receives.</summary>
internal static class FeedMutations
{
    public static object Apply(WireMutation mutation, object message) => message is not FeedPolled { Report: var report } polled
        ? message
        : mutation switch
        {
            WireMutation.CursorsNeverExpire => polled with { Report = report with { RetainedUntilMs = long.MaxValue } },
            WireMutation.CursorsNotExtended when report.Page.IsEnd => polled with { Report = report with { RetainedUntilMs = 0 } },
            WireMutation.OnePrimaryIsCaughtUp => polled with { Layout = Sized(polled.Layout, 1) },
            WireMutation.FeedsNeedTwoCertainPrimaries => polled with { Layout = Sized(polled.Layout, 2) },
            _ => message,
        };

    // The copy keeps the id.
    private static FeedLayout? Sized(FeedLayout? layout, int n) => layout is null ? null : layout with { Sizes = [n] };
}
