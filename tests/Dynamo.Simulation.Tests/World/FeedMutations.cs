using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks the rules of feeds in the messages between members and consumers.</summary>
internal static class FeedMutations
{
    public static FeedPolled Apply(SimWorld world, FeedPolled polled) => world.Mutation switch
    {
        WireMutation.CursorsNeverExpire => polled with { Report = polled.Report with { RetainedUntilMs = long.MaxValue } },
        WireMutation.CursorsNotExtended when polled.Report.Page.IsEnd =>
            polled with { Report = polled.Report with { RetainedUntilMs = 0 } },
        WireMutation.EarlyPagesSeemLast when !polled.Report.Page.Rows.IsEmpty && world.Random.Next(4) > 0 =>
            polled with { Report = polled.Report with { Page = new([], default, IsEnd: true) } },
        // The copy of the layout keeps its id.
        WireMutation.FeedsNeedTwoCertainPrimaries when polled.Layout is { } layout =>
            polled with { Layout = layout with { Sizes = [2] } },
        _ => polled,
    };

    // The tombstones of this bucket are buried values.
    public static FeedPolled WithoutBurials(FeedPolled polled, IStorageEngine engine)
    {
        var rows = polled.Report.Page.Rows.RemoveAll(row =>
            row.Key.Bucket == Workload.Brief && engine.Read(new RecordKey(row.Key)).Versions.HasTombstone);
        return polled with { Report = polled.Report with { Page = polled.Report.Page with { Rows = rows } } };
    }
}
