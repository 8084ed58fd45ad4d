using System.Text;
using Dynamo.Cli.Options;
using Dynamo.Cli.Output;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Feed;

/// <summary>The lines that `dynamo watch` prints for a page.</summary>
internal static class FeedText
{
    /// <summary>Tabs only separate: a key with one is printed as hex, and a value's are escaped.</summary>
    public static IEnumerable<string> Lines(FeedPage page, params SortType[] types) =>
        page.Changes.Select(change => $"{(change.IsGone ? "gone" : "live")}\t{FieldsOf(change, types)}");

    /// <summary>The key, its sort key and each sibling.</summary>
    public static string FieldsOf(DynamoChange change, params SortType[] types) => string.Join('\t', ((string[])
    [
        KeySyntax.Format(change.Key.Bytes.Span), change.Key.Sort is { } key ? SortSyntax.Show(key, types) : "",
        .. change.Result.Values.Select(value => Encoding.UTF8.GetString(value.Span)),
        .. change.Result.Data.Select(DataText.OnOneLine),
    ]).Select(TerminalText.Field));

    /// <summary>The same lines as in the HTTP stream.</summary>
    public static IEnumerable<string> Json(FeedPage page) => page.Changes.Select(JsonOf).Append(JsonLine.Of(json =>
    {
        json.WriteString("cursor", page.Cursor);
        json.WriteBoolean("caughtUp", page.IsCaughtUp);
    }));

    public static string JsonOf(DynamoChange change) => JsonLine.Of(json =>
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
