using System.Text;
using Dynamo.Client;
using Dynamo.Client.Sessions;

namespace Dynamo.Tests.Checker;

/// <summary>Sends operations through the client library, alternating between each method and its Try twin.</summary>
public sealed class ClientEndpoint(DynamoClient client, TimeSpan timeout, bool resendsPuts = false) : IEndpoint
{
    private readonly DynamoSession _session = client.Session();

    /// <summary>Of the values of plain puts.</summary>
    public string? ContentType { get; init; }

    /// <summary>A mutation: the writes of a bulk call do not wait for each other.</summary>
    public bool RacesBulkWrites { get; init; }

    public bool Supports(Verb verb) => verb != Verb.PutIfPresent;

    public Task SendAsync(IReadOnlyList<Operation> operations) =>
        !operations[0].IsInBulk ? Task.WhenAll([.. operations.Select(SendAsync)])
        : RacesBulkWrites ? Task.WhenAll([.. operations.Select(write => WriteAllAsync([write]))])
        : WriteAllAsync(operations);

    // Without retries, which wait in real time. The writes that the call does not report stay unknown.
    private async Task WriteAllAsync(IReadOnlyList<Operation> operations)
    {
        var (quorum, next) = (operations[0].Quorum, 0);
        var asked = new RequestSettings(R: quorum.R, W: quorum.W, PR: quorum.PR, PW: quorum.PW, Timeout: timeout);
        foreach (var o in operations) o.MayRepeat = resendsPuts;
        var writes = operations.Select(o => o.IsDelete
            ? BulkWrite.Remove(o.Key.ForClient, asked)
            : BulkWrite.Overwrite(o.Key.ForClient, Encoding.UTF8.GetBytes(Values.Of(o)), asked));
        try
        {
            await client.WriteAllAsync(writes.ToAsyncEnumerable(), new() { RetryFor = TimeSpan.Zero, OnProgress = Acknowledge });
        }
        catch (DynamoException e)
        {
            operations[next].Error = e.Message;
        }

        void Acknowledge(BulkProgress done) => (operations[next].Ending, operations[next++].Primaries) = (Ending.Ok, quorum.PW);
    }

    private async Task SendAsync(Operation o)
    {
        var (key, quorum) = (o.Key.ForClient, o.Quorum);
        var ttl = o.Ttl is { } seconds ? TimeSpan.FromSeconds(double.IsInfinity(seconds) ? 0 : seconds) : (TimeSpan?)null;
        var asked = new RequestSettings(R: quorum.R, W: quorum.W, PR: quorum.PR, PW: quorum.PW, Timeout: timeout, Ttl: ttl)
        {
            WaitFor = o.WaitFor,
            AllowStale = o.AllowsStale,
            ContentType = o.Verb == Verb.Put ? ContentType : null,
        };
        o.MayRepeat = resendsPuts && o is { IsWrite: true, Verb: not (Verb.Update or Verb.Retract) };
        try
        {
            o.Ending = Ending.Ok;
            switch (o.Verb)
            {
                case Verb.Get:
                    var got = await (o.Session is null ? client.GetAsync(key, asked) : _session.GetAsync(key, asked));
                    Values.Show(o, got.Values, got.Data);
                    (o.Context, o.TtlShown, o.MayBeStale) = ($"{got.Context}", got.DataTtl?.TotalSeconds, got.MayBeStale);
                    break;
                case Verb.List when o.SpansBuckets:
                    await ListPagesAsync(o, token => client.ListAllPageAsync(default, token, new(Timeout: timeout)));
                    break;
                case Verb.List when o.AllowsStale:
                    await ListPagesAsync(o, token => client.ListPageAsync(o.Key.Bucket, default, token, settings: asked));
                    break;
                case Verb.List:
                    await foreach (var listed in client.ListAsync(o.Key.Bucket, default, asked))
                        o.Names = [.. o.Names, Key.NameOf(listed)];
                    break;
                case Verb.Query:
                    await QueryAsync(o, o.Selection!, asked);
                    break;
                case Verb.Remove:
                    (o.Ending, o.Primaries) = (await client.RemoveAsync(key, asked) ? Ending.Ok : Ending.Denied, quorum.PW);
                    break;
                default:
                    Note(o, await WriteAsync(o, key, asked));
                    break;
            }
        }
        catch (DynamoReplicationException e)
        {
            Note(o, e.Receipt);
        }
        catch (DynamoException e)
        {
            o.Error = e.Message;
            o.Ending = e is DynamoConditionException or DynamoUpdateException ? Ending.Denied
                : e.MayHaveTakenEffect ? Ending.Unknown : Ending.NoEffect;
        }
    }

    private async Task QueryAsync(Operation o, Selection selection, RequestSettings asked)
    {
        var query = new DynamoQuery(new(selection.Collection, o.Key.Bucket))
        {
            From = selection.From is { } from ? from : default(DynamoSortKey?),
            Below = selection.Below is { } below ? below : default(DynamoSortKey?),
            Descending = selection.IsDescending,
            Limit = selection.PageSize,
        };
        for (var token = ""; token is not null;)
        {
            var page = await client.QueryPageAsync(query, token, asked);
            (token, o.MayBeStale) = (page.Next, o.MayBeStale || page.MayBeStale);
            foreach (var item in page.Items)
            {
                var read = o.AddItem($"{item.Sort}");
                Values.Show(read, item.Result.Values, item.Result.Data);
                (read.Context, read.TtlShown) = ($"{item.Result.Context}", item.Result.DataTtl?.TotalSeconds);
            }
        }
    }

    private static async Task ListPagesAsync(Operation o, Func<string, Task<ListPage>> list)
    {
        for (var token = ""; token is not null;)
        {
            var page = await list(token);
            (var keys, token) = page;
            o.MayBeStale |= page.MayBeStale;
            var names = keys.Where(key => key.Bucket == o.Key.Bucket).Select(Key.NameOf);
            o.Names = [.. o.Names, .. names];
        }
    }

    private static void Note(Operation o, PutResult receipt)
    {
        (o.Primaries, o.Reached, o.Context) =
            (receipt.Took.Count(took => took.FallbackFor is null), receipt.Datacenters, $"{receipt.Context}");
        if (receipt.Condition is { By: var by, Answered: > 0 }
            && receipt.Took.Any(took => took.Node == by && took.FallbackFor is null))
            o.CheckedBy = by;
    }

    private Task<PutResult> WriteAsync(Operation o, DynamoKey key, RequestSettings asked)
    {
        var value = Encoding.UTF8.GetBytes(Values.Of(o));
        var seen = o.Basis is { Context: not "" } get ? DynamoContext.Parse(get.Context) : DynamoContext.None;
        if (o.Session is not null) return o.IsDelete ? _session.DeleteAsync(key, asked) : _session.PutAsync(key, value, asked);
        return (o.Verb, IsTry: o.Number % 2 == 0) switch
        {
            (Verb.Put, false) => client.PutAsync(key, value, seen, asked),
            (Verb.Put, true) => OrThrowAsync(client.TryPutAsync(key, value, seen, asked)),
            (Verb.Delete, false) => client.DeleteAsync(key, seen, asked),
            (Verb.Delete, true) => OrThrowAsync(client.TryDeleteAsync(key, seen, asked)),
            (Verb.Overwrite, false) => client.OverwriteAsync(key, value, asked),
            (Verb.Overwrite, true) => OrThrowAsync(client.TryOverwriteAsync(key, value, asked)),
            (Verb.PutIfAbsent, false) => client.PutIfAbsentAsync(key, value, asked),
            (Verb.PutIfAbsent, true) => OrThrowAsync(client.TryPutIfAbsentAsync(key, value, asked)),
            (Verb.PutIfUnchanged, false) => client.PutIfUnchangedAsync(key, value, seen, asked),
            (Verb.PutIfUnchanged, true) => OrThrowAsync(client.TryPutIfUnchangedAsync(key, value, seen, asked)),
            (Verb.DeleteIfUnchanged, false) => client.DeleteIfUnchangedAsync(key, seen, asked),
            (Verb.DeleteIfUnchanged, true) => OrThrowAsync(client.TryDeleteIfUnchangedAsync(key, seen, asked)),
            (_, false) => client.ApplyAsync(key, Values.UpdateOf(o), asked),
            (_, true) => OrThrowAsync(client.TryApplyAsync(key, Values.UpdateOf(o), asked)),
        };
    }

    private static async Task<PutResult> OrThrowAsync(Task<DynamoResult<PutResult>> attempt) =>
        (await attempt).Value ?? throw (await attempt).Error!;
}
