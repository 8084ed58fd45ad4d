using System.Text;
using Dynamo.Client;
using Dynamo.Client.Sessions;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;

namespace Dynamo.Tests.Checker;

/// <summary>Sends operations through the client library, alternating between each method and its Try twin.</summary>
public sealed class ClientEndpoint(DynamoClient client, TimeSpan timeout, bool resendsPuts = false) : IEndpoint
{
    private readonly DynamoSession _session = client.Session();
    private int _batches;
    private int _updates;

    /// <summary>Of the values of plain puts.</summary>
    public string? ContentType { get; init; }

    /// <summary>A mutation: the writes of a bulk call do not wait for each other.</summary>
    public bool RacesBulkWrites { get; init; }

    /// <summary>A mutation: a bulk call does not report the writes whose earlier attempts may still take effect.</summary>
    public bool HidesDoubts { get; init; }

    /// <summary>Every fourth plain put of a key sets DW to W.</summary>
    public bool DemandsSyncs { get; init; }

    public static Ending EndingOf(DynamoException failure) =>
        failure is DynamoConditionException or DynamoUpdateException ? Ending.Denied
        : failure.MayHaveTakenEffect ? Ending.Unknown : Ending.NoEffect;

    public bool Supports(Verb verb) => verb != Verb.PutIfPresent;

    public Task SendAsync(IReadOnlyList<Operation> operations) => operations[0] switch
    {
        { IsInBulk: true } when RacesBulkWrites => Task.WhenAll([.. operations.Select(write => WriteAllAsync([write]))]),
        { IsInBulk: true } => WriteAllAsync(operations),
        { IsInBatch: true, Verb: Verb.Get } when ++_batches % 2 == 0 => GetBatchAsync(operations),
        { IsInBatch: true, Verb: Verb.Get } =>
            new TypedCalls(client, SettingsOf(operations[0].Quorum)).GetManyAsync(operations),
        _ => Task.WhenAll([.. operations.Select(SendAsync)]),
    };

    /// <inheritdoc cref="TypedCalls.UpdateAsync"/>
    public Task UpdateAsync(Key key, QuorumRules quorum, Workload workload) =>
        new TypedCalls(client, SettingsOf(quorum)).UpdateAsync(
            key, keepsTtl: ++_updates % 2 == 0, mayDecline: _updates % 3 == 0, workload.History, step => workload.Begin(step, quorum));

    private RequestSettings SettingsOf(QuorumRules quorum) =>
        new(R: quorum.R, W: quorum.W, PR: quorum.PR, PW: quorum.PW, Timeout: timeout);

    private int? SyncsNeeded(Operation o) =>
        o is { Verb: Verb.Put, Session: null } && o.Number % 4 == 3 && DemandsSyncs ? o.SyncsNeeded = o.Quorum.W : null;

    private async Task GetBatchAsync(IReadOnlyList<Operation> gets)
    {
        try
        {
            var results = await client.GetBatchAsync(gets.Select(get => get.Key.ForClient), SettingsOf(gets[0].Quorum));
            foreach (var (get, got) in gets.Zip(results)) Note(get, got);
        }
        catch (DynamoException e)
        {
            foreach (var get in gets) (get.Ending, get.Error) = (Ending.NoEffect, e.Message);
        }
    }

    // The writes that the call does not report stay unknown, and may have had several attempts.
    private async Task WriteAllAsync(IReadOnlyList<Operation> operations)
    {
        var asked = SettingsOf(operations[0].Quorum);
        var (next, isInDoubt) = (0, false);
        foreach (var o in operations) o.MayRepeat = true;
        var writes = operations.Select(o => o.IsDelete
            ? BulkWrite.Remove(o.Key.ForClient, asked)
            : BulkWrite.Overwrite(o.Key.ForClient, Encoding.UTF8.GetBytes(Values.Of(o)), asked));
        var options = new BulkOptions
        {
            RetryFor = timeout + TimeSpan.FromSeconds(2),
            OnInDoubt = _ => isInDoubt = !HidesDoubts,
            OnProgress = Acknowledge,
        };
        try
        {
            await client.WriteAllAsync(writes.ToAsyncEnumerable(), options);
        }
        catch (DynamoException e)
        {
            operations[next].Error = e.Message;
        }

        void Acknowledge(BulkProgress done)
        {
            var write = operations[next++];
            (write.Ending, write.Primaries, write.MayRepeat) = (Ending.Ok, write.Quorum.PW, isInDoubt);
            isInDoubt = false;
        }
    }

    private async Task SendAsync(Operation o)
    {
        var (key, quorum) = (o.Key.ForClient, o.Quorum);
        var ttl = o.Ttl is { } seconds ? TimeSpan.FromSeconds(double.IsInfinity(seconds) ? 0 : seconds) : (TimeSpan?)null;
        var asked = SettingsOf(quorum) with
        {
            Ttl = ttl,
            WaitFor = o.WaitFor,
            AllowStale = o.AllowsStale,
            RequireLinearizable = o.RequiresLinearizable,
            ContentType = o.Verb == Verb.Put ? ContentType : null,
            DW = SyncsNeeded(o),
            // An update of a data type counts once, however often it is sent.
            Library = new() { OnResent = () => o.MayRepeat = resendsPuts && o.Verb is not (Verb.Update or Verb.Retract) },
        };
        try
        {
            o.Ending = Ending.Ok;
            switch (o.Verb)
            {
                case Verb.Get:
                    Note(o, await (o.Session is null ? client.GetAsync(key, asked) : _session.GetAsync(key, asked)));
                    break;
                case Verb.List when o.SpansBuckets:
                    await ListPagesAsync(o, token => client.ListPartitionAsync("", default, token, new(Timeout: timeout)));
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
                case Verb.Remove when o.Key.IsTyped:
                    if (await client.RemoveWithReceiptAsync(key, asked, default) is { } receipt) Note(o, receipt);
                    else o.Ending = Ending.Denied;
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
            o.Ending = e.Code == FailureCodes.NotLinearizable ? o.EndingIfNotLinearizable : EndingOf(e);
            o.Error = e.Message;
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

    private static void Note(Operation get, GetResult got)
    {
        Values.Show(get, got.Values, got.Data);
        (get.Ending, get.Context) = (Ending.Ok, $"{got.Context}");
        (get.TtlShown, get.MayBeStale) = (got.DataTtl?.TotalSeconds, got.MayBeStale);
    }

    private static void Note(Operation o, PutResult receipt)
    {
        (o.Primaries, o.Reached, o.Context) =
            (receipt.Took.Count(took => took.FallbackFor is null), receipt.Datacenters, $"{receipt.Context}");
        o.Syncs = receipt.Took.Count(took => took.IsSynced);
        if (receipt.Condition is { By: var by, Answered: > 0 }
            && receipt.Took.Any(took => took.Node == by && took.FallbackFor is null))
            o.CheckedBy = by;
        // The coordinator of an update or a removal stores it before any other node, and heads the receipt.
        if (o is { Key.IsTyped: true, Verb: not Verb.Delete } && receipt.Took is [{ FallbackFor: null } first, ..])
            o.CheckedBy = first.Node;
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
