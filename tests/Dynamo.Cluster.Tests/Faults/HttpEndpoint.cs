using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Sends operations to the HTTP ports of the nodes, in turn.</summary>
internal sealed class HttpEndpoint(IReadOnlyList<int> ports) : IEndpoint, IDisposable
{
    // HttpClient resends a request if a pooled connection was closed, and a repeated put is a second write.
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        PooledConnectionLifetime = TimeSpan.Zero,
        AllowAutoRedirect = false,
        UseProxy = false,
    })
    { Timeout = TimeSpan.FromSeconds(60) };

    private int _turn;

    /// <summary>Null: the nodes need no access token.</summary>
    public string? Token { get; init; }

    /// <summary>The ports that a load balancer uses now.</summary>
    public Func<IReadOnlyList<int>> Ports { get; init; } = () => ports;

    public bool Supports(Verb verb) => true;

    public void Dispose() => _http.Dispose();

    public async Task SendAsync(IReadOnlyList<Operation> operations)
    {
        try
        {
            if (operations is [{ Verb: Verb.List } list]) await ListAsync(list);
            else if (operations is [{ Verb: Verb.Query } query]) await QueryAsync(query, query.Selection!);
            else if (operations is [{ IsInBatch: false } one]) await SendAsync(one);
            else await SendBatchAsync(operations);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or TaskCanceledException)
        {
            var isUnsent = e is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };
            foreach (var o in operations) (o.Ending, o.Error) = (isUnsent ? Ending.NoEffect : Ending.Unknown, e.Message);
        }
    }

    private async Task SendAsync(Operation o)
    {
        var isUpdate = o.Verb is Verb.Update or Verb.Retract;
        var method = isUpdate ? HttpMethod.Post : o.IsDelete ? HttpMethod.Delete : o.IsWrite ? HttpMethod.Put : HttpMethod.Get;
        var path = $"{(isUpdate ? $"{o.Key.Kind}s".ToLowerInvariant() : "keys")}/{o.Key.Collection}";
        using var request = RequestOf(
            o, method, path, Parameter("sort", o.Key.Sort)
                + Parameter("require-linearizable", o.RequiresLinearizable ? "true" : null));
        // A delete gets empty content. HttpClient resends a request without content if the node dies before it
        // responds, and then reports only the refused second connection, as if nothing had been sent.
        request.Content = isUpdate ? JsonContent.Create(BodyOf(o, o.Key.Kind))
            : o.IsWrite ? new StringContent(o.AddsValue ? Values.Of(o) : "") : null;
        var (header, value) = o.Verb switch
        {
            Verb.PutIfAbsent => ("If-None-Match", "*"),
            Verb.PutIfPresent => ("If-Match", "*"),
            Verb.PutIfUnchanged or Verb.DeleteIfUnchanged => ("If-Match", $"\"{o.Basis!.Context}\""),
            _ => ("X-Dynamo-Context", o.Basis?.Context ?? ""),
        };
        if (value != "") request.Headers.Add(header, value);
        using var response = await _http.SendAsync(request);
        Record(o, (int)response.StatusCode, await BodyAsync(response));
        if (response.Headers.TryGetValues("X-Dynamo-Context", out var context)) o.Context = context.Single();
        if (response.Headers.TryGetValues("X-Dynamo-TTL-Ms", out var ttl) && o.Key.IsTyped)
            o.TtlShown = double.Parse(ttl.Single()) / 1000;
    }

    private async Task SendBatchAsync(IReadOnlyList<Operation> batch)
    {
        using var request = RequestOf(batch[0], HttpMethod.Post, batch[0].IsWrite ? "batch-put" : "batch-get");
        request.Content = !batch[0].IsWrite
            ? JsonContent.Create(new { items = batch.Select(o => new { key = o.Key.Collection, sort = o.Key.Sort }) })
            : JsonContent.Create(new
            {
                items = batch.Select(o =>
                    new { key = o.Key.Collection, sort = o.Key.Sort, value = Values.Of(o), context = o.Basis?.Context }),
            });
        using var response = await _http.SendAsync(request);
        var body = await BodyAsync(response);
        foreach (var (i, o) in batch.Index())
        {
            var result = body["results"]?[i] ?? body;
            Record(o, (int)result["status"]!, result["problem"] ?? result);
        }
    }

    private async Task ListAsync(Operation list)
    {
        for (var after = ""; after is not null;)
        {
            using var request = RequestOf(list, HttpMethod.Get, "keys", $"&items=true&after={after}");
            using var response = await _http.SendAsync(request);
            var page = await BodyAsync(response);
            Record(list, (int)response.StatusCode, page);
            var items = Items(page["items"]).Select(item => $"{item["key"]}/{item["sort"]}");
            list.Names = [.. list.Names, .. Items(page["keys"]).Select(key => (string)key!), .. items];
            after = (string?)page["next"];
        }
    }

    private async Task QueryAsync(Operation query, Selection selection)
    {
        var options = Parameter("from", selection.From) + Parameter("below", selection.Below)
            + $"&descending={selection.IsDescending}&limit={selection.PageSize}";
        for (var after = ""; after is not null;)
        {
            using var request = RequestOf(
                query, HttpMethod.Get, $"collections/{selection.Collection}", $"{options}&after={after}");
            using var response = await _http.SendAsync(request);
            var page = await BodyAsync(response);
            Record(query, (int)response.StatusCode, page);
            query.MayBeStale |= (bool?)page["mayBeStale"] ?? false;
            foreach (var item in Items(page["items"]))
            {
                var read = query.AddItem((string)item["sort"]!);
                Record(read, (int)response.StatusCode, item);
                read.TtlShown = (double?)item["dataTtlMs"] / 1000;
            }
            after = (string?)page["next"];
        }
    }

    private static string Parameter(string name, string? value) =>
        value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    private HttpRequestMessage RequestOf(Operation o, HttpMethod method, string path, string query = "")
    {
        if (o.Verb != Verb.List) query += $"&pr={o.Quorum.PR}";
        if (o.IsWrite) query += $"&w={o.Quorum.W}&pw={o.Quorum.PW}";
        if (o.Ttl is { } ttl) query += double.IsInfinity(ttl) ? "&ttl=never" : $"&ttl={ttl}s";
        if (o.KeepsTtl) query += "&keep-ttl=true";
        if (o.Verb == Verb.Overwrite) query += "&overwrite=true";
        var serving = Ports();
        var port = serving[Interlocked.Increment(ref _turn) % serving.Count];
        return new(method, $"http://127.0.0.1:{port}/buckets/{o.Key.Bucket}/{path}?r={o.Quorum.R}{query}")
        {
            Headers =
            {
                Accept = { new("application/vnd.dynamo.key+json") },
                Authorization = Token is null ? null : new("Bearer", Token),
            },
        };
    }

    private static void Record(Operation o, int status, JsonNode body)
    {
        o.Ending = status switch
        {
            200 or 300 => Ending.Ok,
            404 when o.Verb == Verb.Get => Ending.Ok,
            404 or 412 => Ending.Denied,
            409 when (string?)body["code"] == "not-linearizable" => o.EndingIfNotLinearizable,
            409 or 429 => Ending.NoEffect,
            503 or 504 => Ending.Unknown,
            _ => throw new InvalidOperationException($"{o}: {body}"),
        };
        o.Error = o.IsOk ? null : (string?)body["detail"];
        o.Context = (string?)body["context"] ?? "";
        o.Primaries = body["took"] is { } receipt ? Items(receipt).Count(took => (string?)took["as"] == "primary") : o.Quorum.PW;
        o.Shown =
        [
            .. Items(body["values"]).Select(value => Values.NumberOf(o.Key, (string)value!)),
            .. Items(body["data"]).SelectMany(data => NumbersOf(o, data)),
        ];
    }

    private static IEnumerable<int> NumbersOf(Operation get, JsonNode data) => ((string?)data["type"], data["value"]) switch
    {
        ("counter", { } sum) => Values.NumbersOf((long)sum),
        ("set", var elements) => Items(elements).Select(element => int.Parse((string)element!)),
        ("register", { } text) => [int.Parse((string)text!)],
        ("flag", { } isOn) when (bool)isOn => [0],
        ("map", var fields) => Values.NumbersOfMap(
            get, kind => Items(fields).Where(f => (string?)f["field"] == $"{kind}").SelectMany(f => NumbersOf(get, f))),
        _ => [],
    };

    private static object BodyOf(Operation o, KeyKind kind) => (kind, o.Verb) switch
    {
        (KeyKind.Counter, _) => new { by = Values.AmountOf(o) },
        (KeyKind.Set, Verb.Update) => new { add = new[] { $"{o.Number}" } },
        (KeyKind.Set, _) => new { remove = new[] { $"{o.Saw[0]}" } },
        (KeyKind.Register, _) => new { value = $"{o.Number}" },
        (KeyKind.Flag, _) => new { on = o.Verb == Verb.Update },
        (_, Verb.Update) => new { update = Values.Fields.ToDictionary(field => $"{field}", field => BodyOf(o, field)) },
        _ => new { remove = Values.Fields.Select(f => new { field = $"{f}", type = $"{f}".ToLowerInvariant() }) },
    };

    private static async Task<JsonNode> BodyAsync(HttpResponseMessage response) =>
        JsonNode.Parse(await response.Content.ReadAsStringAsync())!;

    private static IEnumerable<JsonNode> Items(JsonNode? array) => array?.AsArray().OfType<JsonNode>() ?? [];
}
