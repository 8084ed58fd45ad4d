using Dynamo.Core.Feeds;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of feeds in the messages between members and consumers.</summary>
internal static class FeedMutations
{
    public static object Apply(WireMutation mutation, object message) => message is not FeedPolled { Report: var report } polled
        ? message
        : mutation switch
        {
            WireMutation.CursorsNeverExpire => polled with { Report = report with { RetainedUntilMs = long.MaxValue } },
            WireMutation.CursorsNotExtended when report.Page.IsEnd =>
                polled with { Report = report with { RetainedUntilMs = 0 } },
            WireMutation.OnePrimaryIsCaughtUp => polled with { Layout = Sized(polled.Layout, 1) },
            WireMutation.FeedsNeedTwoCertainPrimaries => polled with { Layout = Sized(polled.Layout, 2) },
            _ => message,
        };

    // The tombstones of this bucket are buried values.
    public static FeedPolled WithoutBurials(FeedPolled polled, IStorageEngine engine)
    {
        var rows = polled.Report.Page.Rows.RemoveAll(row =>
            row.Key.Bucket == Workload.Brief && engine.Read(new RecordKey(row.Key)).Versions.HasTombstone);
        return polled with { Report = polled.Report with { Page = polled.Report.Page with { Rows = rows } } };
    }

    // The copy keeps the id.
    private static FeedLayout? Sized(FeedLayout? layout, int n) => layout is null ? null : layout with { Sizes = [n] };
}
