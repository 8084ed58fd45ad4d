using Dynamo.Client.DataTypes;
using Dynamo.Protocol;

namespace Dynamo.Client.Proxy;

/// <summary>What the caller of a request gets: the answer in the form of <typeparamref name="T"/>, and a failure as an exception or as a part of the result.</summary>
/// <param name="Of">Reads an answer that is no failure.</param>
/// <param name="OfFailure">Null: a failure is thrown.</param>
internal sealed record ResultForm<T>(Func<ClientReply, T> Of, Func<DynamoException, T>? OfFailure = null)
{
    /// <summary>Ends the caller's task. A failure that is a part of the result is never thrown: under overload there are many, and each throw costs more than a request.</summary>
    public void Fail(TaskCompletionSource<T> caller, Exception failure)
    {
        if (failure is OperationCanceledException cancelled) caller.TrySetCanceled(cancelled.CancellationToken);
        else if (OfFailure is not null && failure is DynamoException expected) caller.TrySetResult(OfFailure(expected));
        else caller.TrySetException(failure);
    }

    public T OrThrow(DynamoException failure) => OfFailure is null ? throw failure : OfFailure(failure);

    /// <summary>The task of a request that failed before it was made.</summary>
    public Task<T> Failed(Exception failure)
    {
        var caller = new TaskCompletionSource<T>();
        Fail(caller, failure);
        return caller.Task;
    }
}

internal static class ResultForm
{
    public static readonly ResultForm<GetResult> Get = new(GetOf);
    public static readonly ResultForm<DynamoResult<GetResult>> TryGet = Tried(GetOf);
    public static readonly ResultForm<PutResult> Put = new(PutOf);
    public static readonly ResultForm<DynamoResult<PutResult>> TryPut = Tried(PutOf);
    public static readonly ResultForm<DynamoResult<ClientReply>> TryReply = Tried(reply => reply);
    public static readonly ResultForm<ListReply> List = new(reply => (ListReply)reply);
    public static readonly ResultForm<QueryReply> Query = new(reply => (QueryReply)reply);

    public static readonly ResultForm<GetPageReply> GetPage = new(reply => (GetPageReply)reply);

    public static readonly ResultForm<PutPageReply> PutPage = new(reply => (PutPageReply)reply);

    private static ResultForm<DynamoResult<T>> Tried<T>(Func<ClientReply, T> of)
        where T : class => new(reply => new DynamoResult<T>(of(reply), null), failure => new DynamoResult<T>(null, failure));

    private static GetResult GetOf(ClientReply reply)
    {
        var got = (GetReply)reply;
        return new GetResult(got.Values, new DynamoContext(got.Context), got.Answered)
        {
            Data = got.Data.IsEmpty ? [] : [.. got.Data.Select(DynamoData.Of)],
            Metadata = got.Metadata is { Values: { IsEmpty: false } values }
                ? [.. values.Select(v => new ValueMetadata(v.Content?.Type, v.Content?.Encoding, TtlOf(v.TtlMs)))] : [],
            DataTtl = TtlOf(got.Metadata?.DataTtlMs ?? 0),
            MayBeStale = got.MayBeStale,
            IsSettled = got.IsSettled,
        };
    }

    private static TimeSpan? TtlOf(long ms) => ms == 0 ? null : TimeSpan.FromMilliseconds(ms);

    private static PutResult PutOf(ClientReply reply)
    {
        var put = (PutReply)reply;
        return new PutResult(new DynamoContext(put.Context), put.W, new Receipts(put.Took))
        {
            Condition = put.Check is { } check ? new ConditionReceipt(check.By, check.IsFirst, check.Answered) : null,
            Counter = put.Counter,
        };
    }
}
