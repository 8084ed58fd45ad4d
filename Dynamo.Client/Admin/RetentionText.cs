using Dynamo.Client.Syntax;
using Dynamo.Core.Feeds;

namespace Dynamo.Client.Admin;

/// <summary>A feed's retention as operators write it.</summary>
internal static class RetentionText
{
    /// <returns>Null unless the text is a duration within the limits.</returns>
    public static TimeSpan? Parse(string text) =>
        DurationText.Milliseconds(text) is { } ms and >= FeedRules.MinRetentionMs and <= FeedRules.MaxRetentionMs
            ? TimeSpan.FromMilliseconds(ms) : null;
}
