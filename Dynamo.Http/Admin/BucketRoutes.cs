using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;
using Dynamo.Client.Indexes;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Core.Patches;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Admin;

/// <summary>Reads and changes a bucket's options and its declared indexes.</summary>
internal sealed class BucketRoutes(NodeAccess node)
{
    private const string BucketPath = "/admin/buckets/{bucket}", IndexPath = BucketPath + "/indexes/{index}";
    private const string Declaration = """{"path":"city","ignoreCase":true,"sortPath":"orders","sortType":"number"}""";
    private static readonly Type Options = typeof(Dictionary<string, JsonElement>), Indexes = typeof(IndexesDocument);

    public IEnumerable<Route> All =>
    [
        Of("GET", BucketPath, "getBucket", "A bucket's options", Options, GetAsync),
        Of("PATCH", BucketPath, "changeBucket", "Changes the given options of a bucket", Options, PatchAsync) with
        {
            Description = """All options take effect, or none. A quorum that the cluster is too small for needs "yes":true.""",
            Body = new(Options, BucketOrder.Example, $"Any of: {BucketOrder.Fields}."),
        },
        Of("GET", "/buckets/{bucket}/indexes", "listIndexes", "A bucket's declared indexes, and their state", Indexes, ListAsync)
            with { Group = "keys" },
        Of("PUT", IndexPath, "declareIndex", "Declares an index on a JSON field", Indexes, DeclareAsync) with
        {
            Description =
                "Turns the bucket's feed on if it is off. A changed declaration rebuilds the index, and an equal one "
                + "has no effect. The response does not wait for the build.",
            Body =
                new(typeof(IndexOrder), Declaration, "Only the path is required. The sort type is text, number or time."),
        },
        Of("DELETE", IndexPath, "dropIndex", "Drops an index, and frees its entries", Indexes, DropAsync),
    ];

    private static Route Of(
        string method, string pattern, string name, string summary, Type type, RequestDelegate handler) =>
        new(method, pattern, name, "admin", summary, handler)
        {
            Parameters = [.. pattern == IndexPath ? Names.Index : [Names.Bucket], .. RequestOptions.Timeout],
            Answers =
            [
                new(200, "The state after the request.", type, MediaTypes.Json), .. Failures.Request,
                .. method switch
                {
                    "GET" => (RouteAnswer[])[],
                    "DELETE" => [Failures.NoIndex],
                    _ =>
                    [
                        Failures.Problem(409, "The cluster's state does not allow it."), Failures.TooLarge,
                        Failures.Problem(415, "The body is not application/json."),
                    ],
                },
            ],
        };

    private async Task GetAsync(HttpContext http)
    {
        var here = await node.Admin.Nodes.FormedDirectoryAsync(node.Self, TimeoutOf(http), http.RequestAborted);
        await ShowAsync(http, new ChangedBucket(here, PathNames.BucketOf(http), []));
    }

    private async Task PatchAsync(HttpContext http)
    {
        var (bucket, timeout) = (PathNames.BucketOf(http), TimeoutOf(http));
        var (patch, isConfirmed) = BucketOrder.Read(
            bucket, await Body.JsonAsync(
                http, node.MaxValueBytes, HttpJson.Plain.DictionaryStringJsonElement, BucketOrder.Example));
        var cluster = new ClusterInfo(await node.Admin.Nodes.FormedDirectoryAsync(node.Self, timeout, http.RequestAborted));
        var options = patch.Over(cluster.Bucket(bucket).Options);
        if (patch[BucketOption.Linearizable] == 1) options = LinearizableSwitch.Pinned(options);
        if (options.WhyNot(bucket) is { } reason)
            throw new ProblemException(400, reason);
        if (!isConfirmed && cluster.ShortfallAfter(patch) is { } harm)
            throw new ProblemException(409, $"{harm}. Join more nodes first, or add \"yes\":true", "yes");
        await ShowAsync(http, await AdminOrders.DoAsync(
            node.Admin.PatchBucketAsync(node.Self, patch, timeout, cancellation: http.RequestAborted)));
    }

    private static Task ShowAsync(HttpContext http, ChangedBucket result)
    {
        var bucket = PathNames.BucketOf(http);
        var sites = result.State.Links.Scopes.GetValueOrDefault(bucket)?.Items ?? [];
        return Answer.JsonAsync(http, BucketDocument.Of(bucket, result, sites), HttpJson.Plain.JsonObject);
    }

    private Task ListAsync(HttpContext http) => ListAsync(http, name: null, change: null);

    private async Task DeclareAsync(HttpContext http)
    {
        var order = await Body.JsonAsync(http, node.MaxValueBytes, HttpJson.Plain.IndexOrder, Declaration);
        var declaration =
            new IndexDeclaration(order.Path ?? "") { IgnoresCase = order.IgnoreCase, SortPath = order.SortPath };
        await SetAsync(http, declaration.WithSortWord(order.SortType));
    }

    private Task DropAsync(HttpContext http) => SetAsync(http, declaration: null);

    private async Task SetAsync(HttpContext http, IndexDeclaration? declaration)
    {
        var (bucket, name) = (PathNames.BucketOf(http), PathNames.IndexOf(http));
        try
        {
            var change = await node.Admin.SetIndexAsync(
                node.Self, bucket, name, declaration, TimeoutOf(http), http.RequestAborted);
            // The caller's next lookup must not wait for this node's client to refresh its directory.
            var site = await node.Client.CurrentSiteAsync(http.RequestAborted);
            _ = OpenGeneration.Of(node.Client, site, change.State, bucket, name);
            await ListAsync(http, name, change);
        }
        catch (DynamoBadRequestException e) when (e is { Code: FailureCodes.BadRequest, Field: null })
        {
            throw new ProblemException(409, e.Message);
        }
    }

    private async Task ListAsync(HttpContext http, string? name, ChangedBucket? change)
    {
        var (bucket, timeout) = (PathNames.BucketOf(http), TimeoutOf(http));
        var here = await node.Admin.Nodes.FormedDirectoryAsync(node.Self, timeout, http.RequestAborted);
        // A drop's response shows no index.
        var notes = HttpMethods.IsDelete(http.Request.Method) ? Task.FromResult(IndexNotes.None)
            : IndexNotes.ReadAsync(node.Client, here, bucket, timeout, http.RequestAborted, QueryText.PartyOf(http));
        var all = await node.Admin.IndexesInAsync(here, timeout, http.RequestAborted);
        var shown = all.Where(index => index.Bucket == bucket && index.Name == (name ?? index.Name));
        await Answer.JsonAsync(http, IndexesDocument.Of(shown, change, await notes), HttpJson.Plain.IndexesDocument);
    }

    private TimeSpan TimeoutOf(HttpContext http) =>
        RequestOptions.TimeoutOf(new QueryText(http.Request, "timeout")) ?? node.Timeout;
}
