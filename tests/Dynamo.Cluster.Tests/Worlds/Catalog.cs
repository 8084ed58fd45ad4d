using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Errors;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>
/// An application whose bucket always has records and a complete index. So no lookup may be refused as incomplete, whatever
/// the operator does to the cluster meanwhile.
/// </summary>
internal sealed class Catalog(Commands commands, Logbook logbook)
{
    public const string HotTerm = "hot";
    private const string Bucket = "catalog", Index = "term", FixedTerm = "fixed";
    private const int FixedRecords = 5;

    // A lookup in an incomplete index waits for its timeout, so only a short one shows a brief refusal.
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(200);
    private readonly ConcurrentQueue<string> _hot = [];

    /// <summary>A restore has failed, or has met nodes that could not confirm that the bucket is in use.</summary>
    public bool MayBeIncomplete { get; set; }

    public async Task SetUpAsync(TimeSpan limit)
    {
        var items = Enumerable.Range(0, FixedRecords).Select(i => new { key = $"{i}", value = RecordOf(FixedTerm) });
        (await commands.SendAsync(HttpMethod.Post, $"/buckets/{Bucket}/batch-put?overwrite=true", new { items })).OrThrow();
        (await commands.SendAsync(HttpMethod.Put, $"/admin/buckets/{Bucket}/indexes/{Index}", new { path = "term" })).OrThrow();
        await Waiting.UntilAsync(
            async () => (await FindAsync(null, new(FixedTerm) { CatchUp = true })).Keys?.Length == FixedRecords,
            limit, "the first build of an index");
    }

    /// <param name="client">Null: HTTP.</param>
    public async Task ProbeAsync(Workload workload, DynamoClient? client)
    {
        while (!workload.IsOver)
        {
            var lookup = await FindAsync(client, new(FixedTerm) { Timeout = ProbeTimeout });
            if (!MayBeIncomplete)
            {
                logbook.Judge(
                    Rule.Available, lookup.Code != FailureCodes.IndexNotReady,
                    $"a complete index of a bucket in use refuses a lookup: {lookup.Error}");
            }
            // A page ends early when its time runs out.
            if (lookup is { Keys: { } keys, IsLastPage: true })
                logbook.Judge(Rule.TrueLookups, keys.Length == FixedRecords, $"a lookup finds only [{string.Join(' ', keys)}]");
            // The probe's short timeout is an intended failure. Nodes get only a part of that time.
            var isPrompt = logbook.Now - lookup.Start < ProbeTimeout.TotalSeconds / 2;
            if (lookup is { Keys: null, Code: not FailureCodes.IndexNotReady } && isPrompt)
                Record("a probing lookup", lookup.Start, lookup.Error);
            await Task.Delay(ProbePause);
        }
    }

    /// <summary>Adds a record with the hot term.</summary>
    public async Task PutAsync(DynamoClient? client, string key)
    {
        var start = logbook.Now;
        string? error;
        if (client is null)
        {
            var path = $"/buckets/{Bucket}/keys/{key}";
            var reply = await commands.SendUnrecordedAsync(HttpMethod.Put, path, new { term = HotTerm });
            error = reply.IsDone ? null : $"{reply}";
        }
        else
        {
            var value = Encoding.UTF8.GetBytes(RecordOf(HotTerm));
            error = (await client.TryPutAsync(new(key, Bucket), value, DynamoContext.None)).Error?.Message;
        }
        if (error is null) _hot.Enqueue(key);
        else Record("a put of an indexed record", start, error);
    }

    public async Task FindHotAsync(DynamoClient? client)
    {
        var lookup = await FindAsync(client, new(HotTerm) { Limit = 1 });
        if (lookup.Keys is null) Record("a lookup", lookup.Start, lookup.Error);
    }

    /// <summary>The caught-up index has every acknowledged record.</summary>
    public async Task CheckAsync(DynamoClient client, TimeSpan limit)
    {
        var query = new IndexQuery(HotTerm) { CatchUp = true, Timeout = limit };
        var found = await client.DeclaredIndex(Bucket, Index).FindAsync(query).Select(item => Key.NameOf(item.Key)).ToListAsync();
        string[] missing = [.. _hot.Except(found)];
        logbook.Judge(Rule.TrueLookups, missing.Length == 0, $"a caught-up lookup misses [{string.Join(' ', missing)}]");
    }

    private static string RecordOf(string term) => new JsonObject { ["term"] = term }.ToJsonString();

    private void Record(string subject, double start, string error) =>
        logbook.Failures.Enqueue(new(subject, start, logbook.Now, Failure.ClassOf(error), error));

    private async Task<Lookup> FindAsync(DynamoClient? client, IndexQuery query)
    {
        var start = logbook.Now;
        if (client is not null)
        {
            var page = await DynamoResult.OfAsync(client.DeclaredIndex(Bucket, Index).FindPageAsync(query));
            return page.IsDone
                ? new(start, [.. page.Value.Items.Select(item => Key.NameOf(item.Key))]) { IsLastPage = page.Value.Next is null }
                : new(start, null, page.Error.Code, page.Error.Message);
        }
        var options = (query.Limit is { } limit ? $"&limit={limit}" : "") + (query.CatchUp ? "&catch-up=true" : "")
            + (query.Timeout is { } timeout ? $"&timeout={timeout.TotalMilliseconds}ms" : "");
        var reply = await commands.SendUnrecordedAsync(
            HttpMethod.Get, $"/buckets/{Bucket}/indexes/{Index}?term={query.Term}{options}");
        return reply.IsDone
            ? new(start, [.. reply.Json["items"]!.AsArray().Select(item => (string)item!["key"]!)])
            {
                IsLastPage = reply.Json["next"] is null,
            }
            : new(start, null, reply.Output == "" ? null : (string?)reply.Json["code"], $"{reply}");
    }

    /// <param name="Keys">Null: the lookup has failed.</param>
    private sealed record Lookup(double Start, string[]? Keys, string? Code = null, string Error = "")
    {
        public bool IsLastPage { get; init; }
    }
}
