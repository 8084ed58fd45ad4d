using System.Text.Json.Serialization.Metadata;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.DataTypes;

/// <summary>Reads and updates values that merge by themselves.</summary>
internal sealed class DataRoutes(NodeAccess node)
{
    private static readonly string[] Reads = RequestOptions.NamesOf([.. RequestOptions.Read, .. Names.Item]);
    private static readonly string[] Writes = RequestOptions.NamesOf([.. RequestOptions.Update, .. Names.Item]);

    public IEnumerable<Route> All =>
    [
        .. Of<CounterData, CounterUpdate>("counter", "Adds to a counter", UpdateText.Counter, HttpJson.Plain.CounterUpdate, UpdateText.Of, new CounterUpdate()),
        .. Of<SetData, SetUpdate>("set", "Adds elements to a set and removes others", UpdateText.Set, HttpJson.Plain.SetUpdate, UpdateText.Of),
        .. Of<RegisterData, RegisterUpdate>("register", "Writes a register", UpdateText.Register, HttpJson.Plain.RegisterUpdate, UpdateText.Of),
        .. Of<FlagData, FlagUpdate>("flag", "Sets or clears a flag", UpdateText.Flag, HttpJson.Plain.FlagUpdate, UpdateText.Of),
        .. Of<MapData, MapUpdate>("map", "Updates fields of a map and removes others", UpdateText.Map, HttpJson.Plain.MapUpdate, UpdateText.Of),
    ];

    /// <param name="otherwise">The update that no body stands for; null: a body is needed.</param>
    private Route[] Of<TData, TUpdate>(string type, string summary, string example, JsonTypeInfo<TUpdate> json, Func<TUpdate, DynamoUpdate> read, TUpdate? otherwise = null)
        where TData : DynamoData
        where TUpdate : class
    {
        var pattern = $"/buckets/{{bucket}}/{type}s/{{key}}";
        var name = char.ToUpperInvariant(type[0]) + type[1..];
        return
        [
            new("GET", pattern, $"get{name}", "data types", $"Reads a {type}", GetAsync)
            {
                Parameters = [.. Names.KeyOrItem, .. RequestOptions.Read],
                Answers =
                [
                    new(200, "The value.", typeof(DataDocument), MediaTypes.Json) { Headers = ResponseHeaders.Read },
                    new(304, "If-None-Match names the current ETag.") { Headers = ResponseHeaders.Read },
                    Failures.NotFound, Failures.OtherType, Failures.Condition, .. Failures.Request,
                ],
            },
            new("POST", pattern, $"update{name}", "data types", summary, PostAsync)
            {
                Description = "The update needs no context. The node sends it to another replica if one does not answer, and it counts once; a request that you send again counts again. To delete the key, delete it under /keys/.",
                Parameters = [.. Names.KeyOrItem, .. RequestOptions.Update],
                Body = new(typeof(TUpdate), example, "Text in it is UTF-8; {\"base64\":\"…\"} stands for other bytes.", IsRequired: otherwise is null),
                Answers =
                [
                    new(200, "The receipt.", typeof(ReceiptDocument), MediaTypes.Json) { Headers = ResponseHeaders.Version },
                    Failures.OtherType, Failures.TooLarge, Failures.Problem(415, "The body is not application/json."),
                    Failures.NotReplicated, .. Failures.Request,
                ],
            },
        ];

        async Task GetAsync(HttpContext http)
        {
            var query = new QueryText(http.Request, Reads);
            var key = PathNames.KeyOf(http, query);
            var found = await node.Reads.GetAsync(http, key, RequestOptions.Of(query));
            if (found.Value is not { IsFound: true } got)
            {
                await Answer.NoValueAsync(http, key, found);
                return;
            }
            Answer.AddContext(http.Response, got);
            if (got is not { Values.Count: 0, Data: [TData data] }) throw new ProblemException(409, $"the key {key} holds {Held(got)}, not a {type} alone");
            if (!await Preconditions.Of(http.Request).EnforceAsync(http, got)) return;
            await Answer.JsonAsync(http, new DataDocument(type, new DataValue(data), got.Context.ToString()), HttpJson.Plain.DataDocument);
        }

        async Task PostAsync(HttpContext http)
        {
            Preconditions.Refuse(http.Request, "an update of a data type");
            var query = new QueryText(http.Request, Writes);
            var (key, settings, keepsTtl) = (PathNames.KeyOf(http, query), RequestOptions.Of(query), query.Flag("keep-ttl"));
            var update = read(await Body.JsonAsync(http, node.MaxValueBytes, json, example, otherwise));
            if (keepsTtl) update = update.KeepTtl();
            OrProblem<PutResult> put = await node.Client.TryApplyAsync(key, update, settings, http.RequestAborted);
            if (!put.IsDone)
            {
                await Answer.ProblemAsync(http, put.Problem);
                return;
            }
            Answer.AddContext(http.Response, put.Value.Context);
            await Answer.JsonAsync(http, ReceiptDocument.Of(put.Value), HttpJson.Plain.ReceiptDocument);
        }
    }

    private static string Held(GetResult got) =>
        string.Join(" and ", Enumerable.Repeat("a plain value", got.Values.Count).Concat(got.Data.Select(d => $"a {d.TypeName}")).Distinct());
}
