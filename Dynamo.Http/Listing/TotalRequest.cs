using System.Collections.Immutable;
using Dynamo.Client.Filters;
using Dynamo.Core.Filters;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Memory;
using Dynamo.Http.Requests;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Listing;

/// <summary>What the totals of queries and lookups share.</summary>
internal static class TotalRequest
{
    public static readonly RouteParameter Where = new(
        "where", ParameterPlace.Query, typeof(string[]),
        "A condition on a field of the JSON value: `kind=power` or `units>0`, with one of = != < <= > >=. All must hold.");

    public static readonly ImmutableArray<RouteParameter> Options =
    [
        Where,
        new("sum", ParameterPlace.Query, typeof(string[]), "A field to sum in the matches, such as `units`."),
        new("timeout", ParameterPlace.Query, typeof(string), "Timeout of the whole total: from 1ms to 60m. Default: 30s."),
    ];

    public static readonly RouteAnswer Found = new(200, "The total.", typeof(TotalDocument), MediaTypes.Json);

    public static readonly RouteAnswer NotJudged = Failures.Problem(409, "A record cannot be judged. The problem names its key.");

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    public static TimeSpan TimeoutOf(QueryText text) => RequestOptions.TimeoutOf(text) ?? DefaultTimeout;

    public static async Task AnswerAsync(HttpContext http, QueryText text, Func<RecordFilter, CancellationToken, Task<Total>> read)
    {
        var (filter, timeout) = (RecordFilter.Of(text.Texts("where"), text.Texts("sum")), TimeoutOf(text));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        stop.CancelAfter(timeout);
        await RequestMemory.Of(http).ReserveAsync(Totals.HeldBytes);
        try
        {
            var total = await read(filter, stop.Token);
            var sums = total.Sums.ToDictionary(field => field.Path, field => new SumDocument(field.Sum.Sum, field.Sum.Missing));
            await Answer.JsonAsync(http, new TotalDocument(total.Count, sums, total.Examined), HttpJson.Plain.TotalDocument);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !http.RequestAborted.IsCancellationRequested)
        {
            throw new ProblemException(
                504, $"the total took more than {timeout.TotalSeconds:0.###} s: narrow its range, or raise the timeout", "timeout");
        }
    }
}
