using System.Text.Json;
using Dynamo.Cli.Output;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Commands.Admin;

/// <summary>The state of change feeds, as lines and as JSON.</summary>
internal static class FeedStatus
{
    public static string Of(FeedInfo feed) => TerminalText.Line(
        $"feed of {feed.Bucket}: retention {Human.Life((long)feed.Retention.TotalMilliseconds)}, "
        + $"{feed.RetainedTombstones} retained tombstone{(feed.RetainedTombstones == 1 ? "" : "s")}"
        + (feed.Indexing.Count > 0 ? $"; still indexing on {string.Join(", ", feed.Indexing)}" : "")
        + (feed.Unreached.Count > 0 ? $"; not reached: {string.Join(", ", feed.Unreached)}" : ""));

    public static void WriteFeeds(this Utf8JsonWriter json, IReadOnlyList<FeedInfo> feeds)
    {
        foreach (var feed in json.Objects("feeds", feeds))
        {
            json.WriteString("bucket", feed.Bucket);
            json.WriteNumber("retentionMs", (long)feed.Retention.TotalMilliseconds);
            json.WriteNumber("retainedTombstones", feed.RetainedTombstones);
            json.WriteNodes("indexing", feed.Indexing);
            json.WriteNodes("unreached", feed.Unreached);
        }
    }
}
