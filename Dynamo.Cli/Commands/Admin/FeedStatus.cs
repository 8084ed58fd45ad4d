using Dynamo.Cli.Output;
using Dynamo.Cli.Shared;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The state of change feeds, as lines and as JSON.</summary>
internal static class FeedStatus
{
    public static string Of(FeedInfo feed) => TerminalText.Line(
        $"feed of {feed.Bucket}: retention {Human.Life((long)feed.Retention.TotalMilliseconds)}, "
        + $"{feed.RetainedTombstones} retained tombstone{(feed.RetainedTombstones == 1 ? "" : "s")}"
        + (feed.Indexing.Count > 0 ? $"; still indexing on {string.Join(", ", feed.Indexing)}" : "")
        + (feed.Unreached.Count > 0 ? $"; not reached: {string.Join(", ", feed.Unreached)}" : ""));

    /// <summary>For a cluster whose disks are full: deletes and drops free no space while a feed retains their tombstones.</summary>
    public static string RemedyFor(FeedInfo feed) => TerminalText.Line(
        $"deleted keys of {feed.Bucket} hold disk space for the retention of its feed. To free the space, which expires the "
        + $"cursors, run 'dynamo admin bucket {ShellQuoting.Quote(feed.Bucket)} --feed off'");
}
