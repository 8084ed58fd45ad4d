using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Live;

/// <summary>The read-only endpoints of the live page's data browser.</summary>
internal sealed class BrowseRoutes(NodeAccess node)
{
    private const int MaxTextBytes = 16 << 10;
    private const int MaxBinaryBytes = 512;

    // Names are in the query, because a browser cannot put ".." or a zero byte in a path.
    private static readonly ImmutableArray<RouteParameter> KeyParameters =
    [
        new("bucket", ParameterPlace.Query, typeof(string), "The bucket. Default: default."),
        new("key", ParameterPlace.Query, typeof(string), "The key's bytes, percent-encoded. Required."),
        .. Names.Item,
    ];

    private static readonly string[] KeyParameterNames = RequestOptions.NamesOf(KeyParameters);

    public IEnumerable<Route> All =>
    [
        new("GET", "/admin/buckets", "getBucketSizes", "admin", "Buckets with their sizes and options", BucketsAsync)
        {
            Answers = [new(200, "Sorted by name.", typeof(BucketSizesDocument), MediaTypes.Json), .. Failures.Request],
        },
        new("GET", "/admin/preview", "previewKey", "admin", "The start of each of a key's values", PreviewAsync)
        {
            Parameters = KeyParameters,
            Answers = [new(200, "One per sibling.", typeof(PreviewDocument), MediaTypes.Json), .. Failures.Request],
        },
        new("GET", "/admin/explain", "explainAnyKey", "admin", "Explains a key that a path cannot name", ExplainAsync)
        {
            Parameters = KeyParameters,
            Answers = [new(200, "The key's replicas.", typeof(ExplanationDocument), MediaTypes.Json), .. Failures.Request],
        },
    ];

    private async Task BucketsAsync(HttpContext http)
    {
        _ = new QueryText(http.Request);
        var cluster = await node.Admin.ClusterAsync(node.Self, node.Timeout, http.RequestAborted);
        var sizes = await node.Admin.AllBucketSizesAsync(cluster, node.Timeout, http.RequestAborted);
        var buckets = BucketUsage.Of(cluster, sizes)
            .Select(usage => BucketSizeDocument.Of(
                usage, cluster.Bucket(usage.Bucket).Options, cluster.FeedRetentionOf(usage.Bucket),
                IndexBucket.Is(usage.Bucket, cluster.Directory.State, cluster.Name),
                cluster.Directory.State.IsLinearizable(usage.Bucket)));
        var silent = sizes.Skipped.Select(member => member.Name);
        await Answer.JsonAsync(http, new([.. buckets], [.. silent]), HttpJson.Plain.BucketSizesDocument);
    }

    private async Task ExplainAsync(HttpContext http)
    {
        var key = KeyOf(new QueryText(http.Request, KeyParameterNames));
        var explanation = await node.Admin.ExplainAsync(node.Self, key, node.Timeout, http.RequestAborted);
        await Answer.JsonAsync(http, ExplanationDocument.Of(explanation), HttpJson.Plain.ExplanationDocument);
    }

    private async Task PreviewAsync(HttpContext http)
    {
        var query = new QueryText(http.Request, KeyParameterNames);
        var read = await node.Reads.GetAsync(http, KeyOf(query), RequestSettings.Fresh(null).For(query.Party));
        if (!read.IsDone)
        {
            await Answer.ProblemAsync(http, read.Problem);
            return;
        }
        var got = read.Value;
        var values = got.Values.Zip(got.Metadata, Preview).Concat(got.Data.Select(data => Preview(data, got.DataTtl)));
        http.Response.Headers.CacheControl = "no-store";
        await Answer.JsonAsync(http, new([.. values]), HttpJson.Plain.PreviewDocument);
    }

    private static DynamoKey KeyOf(QueryText query) =>
        new(query.Bytes("key"), query.Text("bucket") ?? "default") { Sort = query.SortKey() };

    private static ValuePreview Preview(ReadOnlyMemory<byte> value, ValueMetadata metadata)
    {
        var bytes = value.Span;
        var (kind, text, max) = Utf8.IsValid(bytes) && !bytes.Contains((byte)0)
            ? ("text", StartOf(bytes), MaxTextBytes)
            : ("binary", Convert.ToHexStringLower(bytes[..Math.Min(bytes.Length, MaxBinaryBytes)]), MaxBinaryBytes);
        var ttlMs = (long?)metadata.Ttl?.TotalMilliseconds;
        return new(kind, text, bytes.Length > max, ttlMs, bytes.Length, metadata.ContentType, metadata.ContentEncoding);
    }

    // As text, because JavaScript would round a 64-bit counter.
    private static ValuePreview Preview(DynamoData data, TimeSpan? ttl)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(new DataValue(data), HttpJson.Plain.DataValue);
        return new(data.TypeName, StartOf(json), json.Length > MaxTextBytes, (long?)ttl?.TotalMilliseconds);
    }

    private static string StartOf(ReadOnlySpan<byte> utf8) => utf8.Length > MaxTextBytes
        ? Encoding.UTF8.GetString(utf8[..MaxTextBytes]).TrimEnd('\uFFFD')
        : Encoding.UTF8.GetString(utf8);
}
