using System.Text;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Client;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Feed;

/// <summary>The lines that `dynamo watch` prints for a page.</summary>
internal static class FeedText
{
    /// <summary>Tabs only separate: a key with one is printed as hex, and a value's are escaped.</summary>
    public static IEnumerable<string> Lines(FeedPage page) => page.Changes.Select(change => string.Join('\t', (string[])
    [
        change.IsGone ? "gone" : "live",
        KeySyntax.Format(change.Key.Bytes.Span),
        change.Key.Sort is { } sort ? KeySyntax.Format(sort.Bytes.Span) : "",
        .. change.Result.Values.Select(value => Encoding.UTF8.GetString(value.Span))
            .Concat(change.Result.Data.Select(DataText.OnOneLine)).Select(TerminalText.Line),
    ]));

    /// <summary>The same lines as in the HTTP stream.</summary>
    public static IEnumerable<string> Json(FeedPage page) => page.Changes.Select(JsonOf).Append(JsonLine.Of(json =>
    {
        json.WriteString("cursor", page.Cursor);
        json.WriteBoolean("caughtUp", page.IsCaughtUp);
    }));

    private static string JsonOf(DynamoChange change) => JsonLine.Of(json =>
    {
        json.WritePropertyName("key");
        DynamoJson.WriteBytes(json, change.Key.Bytes.Span);
        if (change.Key.Sort is { } sort)
        {
            json.WritePropertyName("sort");
            DynamoJson.WriteBytes(json, sort.Bytes.Span);
        }
        if (change.IsGone) json.WriteBoolean("gone", true);
        DataText.WriteResult(json, change.Result);
    });
}
